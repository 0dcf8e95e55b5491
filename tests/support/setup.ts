/** Runs before every test file. */
import * as fc from 'fast-check';

// Otherwise `maxLength: 700` is only a cap, and about ten items are drawn.
fc.configureGlobal({ defaultSizeToMaxWhenMaxSpecified: true });
