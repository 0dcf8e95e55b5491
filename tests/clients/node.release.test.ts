import { testClient } from './support/suite.ts';
import { node } from './support/toolchains.ts';

testClient(node);
