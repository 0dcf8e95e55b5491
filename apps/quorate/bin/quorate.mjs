#!/usr/bin/env -S node --max-semi-space-size=4
process.getBuiltinModule('node:module').createRequire(import.meta.url)('../dist/launcher.cjs');
