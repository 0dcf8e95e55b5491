#!/usr/bin/env node
// A package manager links only the commands of direct dependencies, so this package offers them itself.
await import(new URL('bin/quoratectl.mjs', import.meta.resolve('@quorate/ctl/package.json')));
