/** `@quorate/ctl/program`: what the executables `quoratectl` and `quorate` both need at their start. */

export { makeBlocking } from '../unsafe/blocking.ts';
export { buildVersion } from './build-version.ts';
export { enablePrivateCompileCache } from './compile-cache.ts';
export { setupDirectoryOf } from './setup-directory.ts';
