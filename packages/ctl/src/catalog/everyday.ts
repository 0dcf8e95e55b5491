/** Commands that etcdctl lacks. None is abbreviated, so etcdctl's prefixes keep working. */

import type { FlagSpecs } from '../args/flags.ts';
import type { Command } from '../command.ts';
import { getFlags } from '../commands/kv-flags.ts';

const rev: FlagSpecs = { rev: { type: 'int', default: '0', help: 'read the keys as of this revision' } };
const level: FlagSpecs = {
  ...rev,
  separator: { type: 'string', default: '/', help: 'what ends a folder within a key' },
};

const commands: readonly Command[] = [
  {
    name: 'console',
    usage: '[options]',
    summary: 'Serves the web console for the cluster on this machine',
    description: 'Prints an address on 127.0.0.1 that has a secret in it, and runs until it is interrupted.',
    flags: {
      port: { type: 'int', default: '0', help: 'the port to listen on (default: a free one)' },
      'read-only': { type: 'bool', default: 'false', help: 'offer no change, and refuse all' },
    },
    load: async () => (await import('../commands/console.ts')).serveConsole,
  },
  {
    name: 'diff',
    usage: '[options] --from <revision> | --at <time> <key> [range_end]',
    summary: 'Shows what changed in a key or prefix between two revisions or times',
    flags: {
      from: { type: 'int', default: '0', help: 'the earlier revision' },
      to: { type: 'int', default: '0', help: 'the later revision (default: the current one)' },
      at: {
        type: 'string',
        default: '',
        help: 'the earlier time: 2027-01-31T14:05:00Z, or an age such as 10m',
      },
      'to-time': { type: 'string', default: '', help: 'the later time' },
      prefix: getFlags.prefix!,
      'from-key': getFlags['from-key']!,
    },
    load: async () => (await import('../commands/diff.ts')).diff,
  },
  {
    name: 'doctor',
    usage: '',
    summary: 'Checks the cluster, and says what to do about each finding',
    description: 'The exit code is 1 if there is any finding but a note. -w json serves scripts.',
    flags: {},
    load: async () => (await import('../commands/doctor.ts')).doctor,
  },
  {
    name: 'du',
    usage: '[options] [prefix]',
    summary: 'Shows what the keys under a prefix take up, and who wrote them',
    flags: {
      separator: level.separator!,
      limit: { type: 'int', default: '10', help: 'the most rows of each list' },
    },
    load: async () => (await import('../commands/du.ts')).du,
  },
  {
    name: 'edit',
    usage: '<key>',
    summary: 'Changes a value in your editor',
    description:
      'Opens $VISUAL or $EDITOR. The key keeps its lease. If it changed meanwhile, nothing is saved and both\n' +
      'versions are shown. The value keeps its byte order mark and line ends, and gains no last newline.\n' +
      'If valid JSON is saved broken, the command asks first.',
    flags: {},
    load: async () => (await import('../commands/edit.ts')).edit,
  },
  {
    name: 'export',
    usage: '[options] <prefix>',
    summary: 'Prints the keys under a prefix as lines of JSON, for import',
    flags: rev,
    load: async () => (await import('../commands/export.ts')).exportKeys,
  },
  {
    name: 'history',
    usage: '[options] <key>',
    summary: 'Lists the versions of a key since the last compaction, with time and author',
    flags: {
      prefix: {
        type: 'bool',
        default: 'false',
        help: 'list those of all keys with this prefix, deleted ones included',
      },
    },
    load: async () => (await import('../commands/history.ts')).history,
  },
  {
    name: 'import',
    usage: '[options] <file>',
    summary: 'Writes the keys of a file that export made',
    description:
      'The file - is standard input. Keys that the file lacks are left alone, except with --prune.',
    flags: {
      'dry-run': { type: 'bool', default: 'false', help: 'show what would change, and write nothing' },
      'max-txn-ops': { type: 'int', default: '128', help: 'the most keys to write in one transaction' },
      prune: {
        type: 'string',
        default: '',
        help: "delete the keys under this prefix that the file lacks; '' stands for all keys",
      },
    },
    load: async () => (await import('../commands/import.ts')).importKeys,
  },
  {
    name: 'ls',
    usage: '[options] [prefix]',
    summary: 'Lists the keys and folders directly under a prefix',
    flags: level,
    load: async () => (await import('../commands/browse.ts')).ls,
  },
  {
    name: 'top',
    usage: '[options]',
    summary: 'Shows who calls the cluster: by user, client, method, prefix and key',
    flags: {
      once: { type: 'bool', default: 'false', help: 'print one measurement and end' },
      interval: { type: 'duration', default: '2s', help: 'how long each measurement takes' },
      limit: { type: 'int', default: '5', help: 'the most rows of each list' },
      depth: { type: 'int', default: '2', help: 'how many folders of a key make up its prefix' },
      separator: level.separator!,
    },
    load: async () => (await import('../commands/top.ts')).top,
  },
  {
    name: 'tree',
    usage: '[options] [prefix]',
    summary: 'Draws the keys under a prefix as a tree',
    flags: {
      ...level,
      depth: { type: 'int', default: '3', help: 'the most levels to show' },
      limit: { type: 'int', default: '20', help: 'the most entries to show of each folder' },
    },
    load: async () => (await import('../commands/browse.ts')).tree,
  },
];

export const everyday: readonly Command[] = commands.map((command) => ({ ...command, wholeNameOnly: true }));
