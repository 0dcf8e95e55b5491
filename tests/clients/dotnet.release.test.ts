import { testClient } from './support/suite.ts';
import { dotnet } from './support/toolchains.ts';

testClient(dotnet);
