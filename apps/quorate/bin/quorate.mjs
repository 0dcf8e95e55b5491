#!/usr/bin/env -S node --max-semi-space-size=16 --no-parallel-scavenge
process.getBuiltinModule('node:module').createRequire(import.meta.url)('../dist/launcher.cjs');
