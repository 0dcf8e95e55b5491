/**
 * Lets grpc-js load in an ES module that esbuild has bundled. It is CommonJS, and there its `require` of
 * Node's own modules fails unless a global of that name exists. So one is defined while it loads.
 *
 * This module must be evaluated before grpc-js. It is therefore imported first, and built as a file of its
 * own.
 *
 * Without it, users would need a banner in their bundler's settings. A test of the packed client bundles it
 * with esbuild, and checks that no global is left.
 */
const isBorrowed = !('require' in globalThis);
if (isBorrowed) Object.assign(globalThis, { require: process.getBuiltinModule });

/** Call it once grpc-js has loaded. */
export function returnRequire(): void {
  if (isBorrowed) Reflect.deleteProperty(globalThis, 'require');
}
