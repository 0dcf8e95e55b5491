import { testClient } from './support/suite.ts';
import { rust } from './support/toolchains.ts';

testClient(rust);
