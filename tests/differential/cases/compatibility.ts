/** The cases of `compatibility.slow.test.ts`, in the order of the page. Each uses keys of its own. */
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { type Init, services } from '@quorate/proto';
import { b, compact, type Fields, grant, hashKv, op, put, range, txn } from '../build.ts';
import type { Endpoint, Step } from '../exchange.ts';

export interface CompatibilityCase {
  /** Heading in `docs/compatibility.md`. */
  readonly section: string;
  /** What a client sees, in few words. */
  ask(endpoint: Endpoint): Promise<unknown>;
  readonly ours: unknown;
  readonly theirs: unknown;
}

const MOD = 3;
const VALUE = 4;
const COMPACTED = 'etcdserver: mvcc: required revision has been compacted';
const DUPLICATE = 'etcdserver: duplicate key given in txn request';

export const compatibilityCases: readonly CompatibilityCase[] = [
  {
    section: 'Progress of a watch from the next revision',
    async ask(endpoint) {
      const revision = await revisionOf(endpoint, put('progress/a', '1'));
      const stream = endpoint.watch();
      const seen: string[] = [];
      const answered = Promise.withResolvers<void>();
      const ended = new Promise<void>((resolve, reject) => {
        stream.onResponse(({ created, events, header }) => {
          const kind = created ? 'created' : events.length > 0 ? 'event' : 'progress';
          seen.push(`${kind} at +${(header?.revision ?? 0n) - revision}`);
          answered.resolve();
          if (kind === 'event') resolve();
        });
        stream.onEnd(({ message }) => reject(new Error(message)));
      });
      stream.send({ createRequest: { key: b('progress/a'), startRevision: revision + 1n } });
      stream.send({ progressRequest: {} });
      await Promise.race([answered.promise, ended]);
      // By the time that this is answered, the stream's requests have been taken in.
      await revisionOf(endpoint, range('progress/a'));
      await revisionOf(endpoint, put('progress/a', '2'));
      await ended.finally(() => stream.cancel());
      return seen;
    },
    ours: ['created at +0', 'progress at +0', 'event at +1'],
    theirs: ['created at +0', 'event at +1'],
  },
  {
    section: 'A limit and a sort target without an order',
    async ask(endpoint) {
      for (const key of 'fedcba') await revisionOf(endpoint, put(`sort/${key}`, ''));
      return keysOf(await ask(endpoint, range('sort/', { rangeEnd: b('sort0'), sortTarget: MOD, limit: 1 })));
    },
    ours: ['sort/f'],
    theirs: ['sort/b'],
  },
  {
    section: 'A stream of a range with a sort target',
    async ask(endpoint) {
      // Written from the last to the first.
      for (let i = 39; i >= 10; i--) await revisionOf(endpoint, put(`stream/${i}`, ''));
      const request = range('stream/', { rangeEnd: b('stream0'), sortTarget: MOD }).request;
      const answer = await rangeStream(endpoint, request);
      return typeof answer === 'string' ? answer : `${new Set(answer).size} of 30 keys`;
    },
    ours: 'RangeStream does not support custom sort orders',
    theirs: '29 of 30 keys',
  },
  {
    section: 'The lease of a key in a keys-only range',
    async ask(endpoint) {
      await endpoint.call(grant(4711, 600));
      await revisionOf(endpoint, put('lease/a', 'v', { lease: 4711n }));
      const leases = [];
      for (const sortTarget of [0, VALUE]) {
        const { kvs } = await ask(endpoint, range('lease/a', { keysOnly: true, sortTarget }));
        leases.push(...(kvs as { lease: bigint }[]).map(({ lease }) => lease));
      }
      return leases;
    },
    ours: [4711n, 4711n],
    theirs: [0n, 4711n],
  },
  {
    section: 'A transaction that changes a key twice',
    async ask(endpoint) {
      const inOrder = op.txn([], [op.put('twice/b', '1')]);
      const [closed, open] = ['twice0', '\0'].map((end) => op.del('twice/a', { rangeEnd: b(end) }));
      const verdicts = [];
      for (const operations of [
        [op.put('twice/b', '1'), closed!],
        [op.put('twice/b', '1'), open!],
        [op.txn([], [closed!]), inOrder],
        [inOrder, op.txn([], [closed!])],
      ]) {
        const answer = await endpoint.call(txn([], operations));
        verdicts.push(answer.ok ? 'done' : answer.message);
      }
      return verdicts;
    },
    ours: [DUPLICATE, DUPLICATE, DUPLICATE, 'done'],
    theirs: [DUPLICATE, 'done', DUPLICATE, 'done'],
  },
  {
    section: 'How much a watch gets at once',
    async ask(endpoint) {
      const startRevision = await revisionOf(endpoint, put('much/a', ''));
      for (let i = 1; i < 10; i++) await revisionOf(endpoint, put('much/a', 'x'.repeat(600_000)));
      return watchWithUsualLimit(endpoint, { key: b('much/a'), startRevision }, 10);
    },
    ours: '10 events',
    theirs: 'RESOURCE_EXHAUSTED',
  },
  {
    section: 'A negative revision in a transaction',
    async ask(endpoint) {
      await revisionOf(endpoint, put('negative', '1'));
      await revisionOf(endpoint, compact(await revisionOf(endpoint, put('negative', '2'))));
      const alone = await ask(endpoint, range('negative', { revision: -1n }));
      const within = await endpoint.call(txn([], [op.range('negative', { revision: -1n })]));
      return [keysOf(alone), within.ok ? 'done' : within.message];
    },
    ours: [['negative'], 'done'],
    theirs: [['negative'], COMPACTED],
  },
  {
    section: 'The hash at the revision of a compaction',
    async ask(endpoint) {
      // etcd keeps no hash of a compaction that began while the one before was unfinished.
      await ask(endpoint, compact(await revisionOf(endpoint, put('hash', '1')), { physical: true }));
      await ask(endpoint, put('hash', '2'));
      const revision = await revisionOf(endpoint, put('hash', '3'));
      const before = await ask(endpoint, hashKv(revision));
      await ask(endpoint, compact(revision, { physical: true }));
      const after = await ask(endpoint, hashKv(revision));
      return after.hash === before.hash ? 'as before' : 'another';
    },
    ours: 'another',
    theirs: 'as before',
  },
  {
    section: 'Why a compacted watch ends',
    async ask(endpoint) {
      const first = await revisionOf(endpoint, put('reason', '1'));
      await revisionOf(endpoint, compact(await revisionOf(endpoint, put('reason', '2'))));
      const stream = endpoint.watch();
      return new Promise<string>((resolve, reject) => {
        stream.onResponse(({ canceled, cancelReason }) => canceled && resolve(cancelReason));
        stream.onEnd(({ message }) => reject(new Error(message)));
        stream.send({ createRequest: { key: b('reason'), startRevision: first } });
      }).finally(() => stream.cancel());
    },
    ours: COMPACTED,
    theirs: '',
  },
];

async function ask(endpoint: Endpoint, step: Step): Promise<Record<string, unknown>> {
  const answer = await endpoint.call(step);
  if (!answer.ok) throw new Error(`${endpoint.name}: ${answer.message}`);
  return answer.response;
}

async function revisionOf(endpoint: Endpoint, step: Step): Promise<bigint> {
  return ((await ask(endpoint, step)).header as { revision: bigint }).revision;
}

function keysOf({ kvs }: Record<string, unknown>): string[] {
  return (kvs as { key: Uint8Array }[]).map(({ key }) => Buffer.from(key).toString());
}

/** Receives no message of more than 4 MB, like most gRPC clients. */
function watchWithUsualLimit(endpoint: Endpoint, createRequest: Fields, count: number): Promise<string> {
  const method = services['etcdserverpb.Watch'].Watch;
  const client = new Client(endpoint.address, credentials.createInsecure());
  const stream = client.makeBidiStreamRequest(
    method.path,
    (message: Fields) => Buffer.from(method.request.encode(message as Init<never>)),
    (bytes: Buffer) => method.response.decode(bytes),
  );
  stream.write({ createRequest });
  return new Promise<string>((resolve) => {
    let seen = 0;
    stream.on('data', ({ events }) => {
      seen += events.length;
      if (seen === count) resolve(`${seen} events`);
    });
    stream.on('error', ({ code }: ServiceError) => resolve(status[code] ?? ''));
  }).finally(() => {
    stream.cancel();
    client.close();
  });
}

/** @returns the keys in the order they came, or what was said instead */
function rangeStream(endpoint: Endpoint, request: Fields): Promise<string[] | string> {
  const method = services['etcdserverpb.KV'].RangeStream;
  const client = new Client(endpoint.address, credentials.createInsecure());
  const stream = client.makeServerStreamRequest(
    method.path,
    (message: Fields) => Buffer.from(method.request.encode(message as Init<never>)),
    (bytes: Buffer) => method.response.decode(bytes),
    request,
  );
  return new Promise<string[] | string>((resolve) => {
    const keys: string[] = [];
    stream.on('data', ({ rangeResponse }) => keys.push(...keysOf(rangeResponse)));
    stream.on('error', (error: ServiceError) => resolve(error.details));
    stream.on('end', () => resolve(keys));
  }).finally(() => client.close());
}
