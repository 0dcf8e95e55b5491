import { testClient } from './support/suite.ts';
import { python } from './support/toolchains.ts';

testClient(python);
