#!/usr/bin/env node
// npm only warns about `engines`, and an older Node would fail on the first function that it lacks.
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 26 || (major === 26 && minor < 13)) {
  console.error(`quoratectl needs Node 26.13 or later, but this is ${process.version} (${process.execPath})`);
  process.exit(1);
}

const load = process.getBuiltinModule('node:module').createRequire(import.meta.url);
// The code that V8 compiled is kept between runs: most of the time of a short command is loading.
load('../dist/compile-cache.cjs').enablePrivateCompileCache(process.env);
load('../dist/main.cjs');
