#!/usr/bin/env -S node --min-semi-space-size=2 --max-semi-space-size=8 --no-parallel-scavenge --v8-pool-size=0
process.getBuiltinModule('node:module').createRequire(import.meta.url)('../dist/launcher.cjs');
