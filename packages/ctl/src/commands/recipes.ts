/** The command-line form of each recipe. With `-w json` the output is that of the HTTP API. */

import { buffer } from 'node:stream/consumers';
import { jsonField } from '@quorate/client/internal';
import {
  Barrier,
  Counter,
  createKey,
  createSequentialKey,
  hostPort,
  type Listing,
  listSequentialKeys,
  type Registration,
  ServiceRegistry,
} from '@quorate/client/recipes';
import type { FlagValues } from '../args/flags.ts';
import type { CommandLine } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { queueActions } from './queues.ts';
import { type Action, type Invocation, orFail, waitOf } from './recipe-action.ts';
import { replicaActions } from './replicas.ts';

const WAITING: readonly string[] = [
  'barrier wait',
  'permit run',
  'schedule run',
  'queue consume',
  'queue outcome',
  'queue take',
  'service watch',
];

export async function runAction(
  name: keyof typeof actions,
  context: Context,
  { args, flags }: CommandLine,
): Promise<void> {
  const format = context.globals.string('write-out');
  if (!['simple', 'json', 'json-text'].includes(format))
    throw badArgs(`${name} supports the formats simple and json`);
  const print: Invocation['print'] = (json, lines) => {
    for (const line of format === 'simple' ? lines : [JSON.stringify(json)])
      context.io.stdout(Buffer.concat([Buffer.from(line), Buffer.from('\n')]));
  };
  const client = await context.client();
  const keyspace = flags.has('namespace') ? client.namespace(encodeRaw(flags.string('namespace'))) : client;
  using cleanup = new DisposableStack();
  const catchSignals = (): AbortSignal => cleanup.use(interruption(context)).signal;
  const action: Action = actions[name];
  // A wrong address fails here, since the recipe would wait for it.
  if (WAITING.includes(name)) await client.cluster.memberList({ serializable: true });
  await action(
    { context, client, keyspace, flags, readInput: () => buffer(context.io.stdin), catchSignals, print },
    ...args,
  );
}

export const actions = {
  ...queueActions,
  ...replicaActions,

  async 'session open'({ client, flags, print }) {
    const { id, ttlSec } = await client.lease.grant(Number(flags.int('ttl')));
    print({ session: id.toString(16), ttlSec }, [id.toString(16)]);
  },
  'session heartbeat': ({ client }, id) => client.lease.keepAliveOnce(parseSession(id)),
  'session close': ({ client }, id) => client.lease.revoke(parseSession(id)),

  async create({ keyspace, flags, print }, key, value = '') {
    const create = flags.bool('sequential') ? createSequentialKey : createKey;
    const creation = create(keyspace, textKey(key), encodeRaw(value), sessionOf(flags));
    const created = await orFail(creation, 'the key already exists');
    print(created, [created.key]);
  },
  async sequence({ keyspace, print }, prefix) {
    const kvs = await listSequentialKeys(keyspace, textKey(prefix));
    const keys = kvs.map((kv) => ({
      key: kv.name,
      ...jsonField('value', kv.value),
      revision: kv.createRevision,
    }));
    print(
      { keys },
      kvs.flatMap(({ key, value }) => [key, value]),
    );
  },

  'barrier hold': ({ keyspace, flags }, name) =>
    orFail(new Barrier(keyspace, name).hold(sessionOf(flags)), 'the barrier is held'),
  'barrier release': ({ keyspace }, name) =>
    orFail(new Barrier(keyspace, name).release(), 'the barrier is not held'),
  'barrier wait': ({ keyspace, flags, catchSignals }, name) =>
    orFail(
      new Barrier(keyspace, name).wait({ ...waitOf(flags), signal: catchSignals() }),
      'the barrier is held',
    ),

  async 'counter add'({ keyspace, flags, print }, name) {
    const value = await new Counter(keyspace, name).add(Number(flags.int('delta')));
    print({ value }, [String(value)]);
  },
  async 'counter get'({ keyspace, print }, name) {
    const value = await new Counter(keyspace, name).get();
    print({ value }, [String(value)]);
  },

  async 'service register'({ keyspace, flags, print }, name, address, port) {
    const registration = {
      name,
      address,
      port: Number(port),
      tags: flags.list('tags'),
      id: flags.string('id') || undefined,
      ttlSec: Number(flags.int('ttl')) || undefined,
      check: jsonFlag(flags, 'check'),
      meta: jsonFlag(flags, 'meta'),
      weight: flags.has('weight') ? Number(flags.int('weight')) : undefined,
    };
    const registered = await new ServiceRegistry(keyspace).register(registration, sessionOf(flags));
    print(registered, [registered.id]);
  },
  'service heartbeat': ({ keyspace }, name, id) =>
    orFail(new ServiceRegistry(keyspace).heartbeat(name, id), 'no such instance'),
  'service deregister': ({ keyspace }, name, id) =>
    orFail(new ServiceRegistry(keyspace).deregister(name, id), 'no such instance'),
  async 'service list'({ keyspace, flags, print }, name?: string) {
    const registry = new ServiceRegistry(keyspace);
    if (name === undefined) {
      const services = await registry.names();
      return print({ services }, services);
    }
    const listing = await registry.list(name, filterOf(flags));
    print(listing, instanceLines(listing));
  },
  async 'service watch'({ keyspace, flags, catchSignals, print }, name) {
    const signal = catchSignals();
    try {
      for await (const listing of new ServiceRegistry(keyspace).watch(name, { ...filterOf(flags), signal }))
        print(listing, [...instanceLines(listing), '']);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  },
} satisfies Record<string, Action>;

/** The recipes take keys as text, in which all invalid bytes would become the same character. */
function textKey(word: string): string {
  if (!word.isWellFormed()) throw badArgs('the key must be valid UTF-8');
  return word;
}

function parseSession(text: string): bigint {
  if (!/^(?!0+$)[0-7]?[0-9a-f]{1,15}$/.test(text)) throw badArgs(`"${text}" is not a session ID`);
  return BigInt(`0x${text}`);
}

/** `register` validates the fields. */
function jsonFlag<Name extends 'check' | 'meta'>(flags: FlagValues, name: Name): Registration[Name] {
  try {
    return flags.has(name) ? JSON.parse(flags.string(name)) : undefined;
  } catch {
    throw badArgs(`--${name} is not JSON`);
  }
}

function sessionOf(flags: FlagValues) {
  return flags.has('session') ? { session: { leaseId: parseSession(flags.string('session')) } } : {};
}

function filterOf(flags: FlagValues) {
  return { tags: flags.list('tags'), all: flags.bool('all') };
}

function instanceLines({ instances }: Listing): string[] {
  return instances.map(({ id, address, port, status, tags, reason }) =>
    [id, hostPort(address, port), status, tags.join(','), reason].join('\t').trimEnd(),
  );
}
