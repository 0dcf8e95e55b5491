/** Quotas and the limits of users. Neither is abbreviated, so etcdctl's prefixes keep working. */
import type { CommandGroup } from '../command.ts';

export const limits: readonly CommandGroup[] = [
  {
    name: 'limit',
    wholeNameOnly: true,
    summary: 'Limits what a user may ask of the cluster',
    commands: [
      {
        name: 'delete',
        usage: '<user>',
        summary: 'Removes all limits of a user',
        flags: {},
        load: async () => (await import('../commands/limit.ts')).remove,
      },
      {
        name: 'list',
        usage: '[user]',
        summary: 'Shows the limits of all users, or of one',
        flags: {},
        load: async () => (await import('../commands/limit.ts')).list,
      },
      {
        name: 'set',
        usage: '[options] <user>',
        summary: 'Sets the limits of a user',
        description:
          'It replaces all earlier limits of the user. They hold while authentication is on, and never for the role\n' +
          'root or for the renewal of a lease.',
        flags: {
          'calls-per-sec': { type: 'int', default: '0', help: 'the most calls a second, on each member' },
          'bytes-per-sec': {
            type: 'string',
            default: '0',
            help: 'the most bytes a second in both directions, on each member, such as 10MB',
          },
          'max-watches': { type: 'int', default: '0', help: 'the most open watches, on each member' },
          'max-leases': { type: 'int', default: '0', help: 'the most leases, in the whole cluster' },
        },
        load: async () => (await import('../commands/limit.ts')).set,
      },
    ],
  },
  {
    name: 'quota',
    wholeNameOnly: true,
    summary: 'Limits what the keys under a prefix may take up',
    commands: [
      {
        name: 'delete',
        usage: '<prefix>',
        summary: 'Removes the quota of a prefix, and keeps its keys',
        flags: {},
        load: async () => (await import('../commands/quota.ts')).remove,
      },
      {
        name: 'list',
        usage: '[prefix]',
        summary: 'Shows the quotas and how much of each is used',
        flags: {},
        load: async () => (await import('../commands/quota.ts')).list,
      },
      {
        name: 'set',
        usage: '[options] <prefix>',
        summary: 'Sets the quota of a prefix',
        description:
          'It replaces all earlier bounds of the prefix. A write beyond one fails, and deletes always pass.',
        flags: {
          'max-keys': { type: 'int', default: '0', help: 'the most keys' },
          'max-bytes': {
            type: 'string',
            default: '0',
            help: 'the most bytes of current keys and values, such as 500MB or 1GiB',
          },
          'max-total-bytes': {
            type: 'string',
            default: '0',
            help: 'the same with their history (default: twice --max-bytes, and at least 16MiB more)',
          },
        },
        load: async () => (await import('../commands/quota.ts')).set,
      },
    ],
  },
];
