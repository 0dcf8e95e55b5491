#!/usr/bin/env node
// A package manager links only the commands of direct dependencies, so this package offers them itself.
import '@quorate/ctl/bin';
