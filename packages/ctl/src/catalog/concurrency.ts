import type { Command } from '../command.ts';

export const concurrency: readonly Command[] = [
  {
    name: 'elect',
    usage: '[options] <election-name> [proposal]',
    summary: 'Observes and participates in leader election',
    description:
      'With a proposal: waits to be elected, prints the key, and leads until it is interrupted. With -l: prints every\n' +
      'leader and what it proclaims.',
    flags: { listen: { type: 'bool', short: 'l', default: 'false', help: 'observation mode' } },
    load: async () => (await import('../commands/lock.ts')).elect,
  },
  {
    name: 'lock',
    usage: '[options] <lockname> [exec-command arg1 arg2 ...]',
    summary: 'Acquires a named lock',
    description:
      'Without a command: prints the key once the lock is held, and holds it until it is interrupted. With one: runs it\n' +
      'while the lock is held, with ETCD_LOCK_KEY and ETCD_LOCK_REV set, and exits with its code. Flags of the command\n' +
      'belong behind `--`.',
    flags: { ttl: { type: 'int', default: '10', help: 'timeout for session' } },
    load: async () => (await import('../commands/lock.ts')).lock,
  },
];
