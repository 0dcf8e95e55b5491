#!/usr/bin/env -S node --min-semi-space-size=2 --max-semi-space-size=8 --no-parallel-scavenge --v8-pool-size=0
// npm only warns about `engines`, and an older Node would fail on the first function that it lacks.
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 26 || (major === 26 && minor < 13)) {
  console.error(`quorate needs Node 26.13 or later, but this is ${process.version} (${process.execPath})`);
  process.exit(1);
}

process.getBuiltinModule('node:module').createRequire(import.meta.url)('../dist/launcher.cjs');
