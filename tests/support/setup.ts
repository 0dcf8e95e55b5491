/** Runs before every test file. */
import fc from 'fast-check';

// Otherwise `maxLength: 700` is only a cap, and about ten items are drawn.
fc.configureGlobal({ defaultSizeToMaxWhenMaxSpecified: true });
