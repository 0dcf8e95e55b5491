import { testClient } from './support/suite.ts';
import { java } from './support/toolchains.ts';

testClient(java);
