#!/usr/bin/env node
// The code that V8 compiled is kept between runs: most of the time of a short command is loading.
import { enablePrivateCompileCache } from '@quorate/server/compile-cache';

enablePrivateCompileCache(process.env);
await import('../dist/main.js');
