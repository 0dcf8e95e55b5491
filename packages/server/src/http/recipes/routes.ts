/** The HTTP form of each recipe. The semantics are all in `@quorate/client/recipes`. */
import {
  fromStatus,
  type ListingReader,
  parseRegistration,
  toText,
  validate,
} from '@quorate/client/internal';
import {
  Barrier,
  Counter,
  createKey,
  createSequentialKey,
  listSequentialKeys,
  Queue,
  type RecipeClient,
  ServiceRegistry,
} from '@quorate/client/recipes';
import { Status } from '@quorate/grpc-server';
import * as v from 'valibot';

export interface RecipeRequest {
  readonly client: RecipeClient;
  readonly readListing: ListingReader;
  /** Parsed JSON; an empty body is `{}`. */
  readonly body: unknown;
  readonly query: URLSearchParams;
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
}

/** Gets the path segments that matched a `*`. Null is sent as 204, and an iterable as lines of JSON. */
type Route = (
  request: RecipeRequest,
  name: string,
  id: string,
) => Promise<AsyncIterable<object> | object | null>;

/** A lease id in hexadecimal, as the command line prints it. */
const Session = v.pipe(
  v.string(),
  v.regex(/^(?!0+$)[0-7]?[0-9a-f]{1,15}$/, 'expected a session id'),
  v.transform((hex) => ({ leaseId: BigInt(`0x${hex}`) })),
);
const session = v.optional(Session);
const seconds = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));
const TtlSec = seconds(1, 365 * 24 * 3600);
const WaitSec = v.message(seconds(0, 600), 'wait is a number of seconds from 0 to 600');
const Key = v.message(v.pipe(v.string(), v.nonEmpty()), 'a key or prefix is required');

function fields<Entries extends v.ObjectEntries>(body: unknown, entries: Entries) {
  return validate(v.strictObject(entries), body);
}

function waiting({ query, signal }: RecipeRequest) {
  return { waitMs: 1000 * validate(WaitSec, Number(query.get('wait'))), signal };
}

function isStream(query: URLSearchParams): boolean {
  return query.get('stream') === 'true';
}

/** Whether a request may stay open until somebody else acts. */
export function mayWait(query: URLSearchParams): boolean {
  return isStream(query) || Number(query.get('wait')) > 0;
}

function filter({ query }: RecipeRequest) {
  return { tags: query.getAll('tag'), all: query.get('all') === 'true' };
}

/** Turns a recipe's `false` into an error status, so that `curl --fail` notices. */
async function orFail(succeeded: Promise<boolean>, status: Status, message: string): Promise<null> {
  if (await succeeded) return null;
  throw fromStatus(status, message);
}

function onDelivery(action: 'ack' | 'release' | 'extend'): Route {
  return ({ client, body }, name) => {
    const { receipt } = fields(body, { receipt: v.string() });
    return orFail(new Queue(client, name)[action](receipt), Status.ABORTED, 'the delivery has ended');
  };
}

export const ROUTES: Readonly<Record<string, Route>> = {
  'GET /services': async ({ client }) => ({ services: await new ServiceRegistry(client).names() }),
  'POST /services': ({ client, body }) => {
    const { session: owner, ...registration } = validate(v.looseObject({ session }), body);
    return new ServiceRegistry(client).register(parseRegistration(registration), { session: owner });
  },
  'GET /services/*': async (request, name) => {
    const { client, readListing, query, signal } = request;
    const registry = new ServiceRegistry(client, readListing);
    if (isStream(query)) return listingsOf(registry, name, { ...filter(request), signal });
    return registry.poll(name, query.get('version') ?? '', { ...filter(request), ...waiting(request) });
  },
  'POST /services/*/*/heartbeat': ({ client }, name, id) =>
    orFail(new ServiceRegistry(client).heartbeat(name, id), Status.NOT_FOUND, 'no such instance'),
  'DELETE /services/*/*': ({ client }, name, id) =>
    orFail(new ServiceRegistry(client).deregister(name, id), Status.NOT_FOUND, 'no such instance'),

  'POST /sessions': async ({ client, body }) => {
    const { id, ttlSec } = await client.lease.grant(fields(body, { ttlSec: TtlSec }).ttlSec);
    return { session: id.toString(16), ttlSec };
  },
  'POST /sessions/*/heartbeat': ({ client }, id) => client.lease.keepAliveOnce(validate(Session, id).leaseId),
  'DELETE /sessions/*': ({ client }, id) =>
    client.lease.revoke(validate(Session, id).leaseId).then(() => null),

  'POST /keys': async ({ client, body, signal }) => {
    const { key, value, sequential, ...options } = fields(body, {
      key: Key,
      value: v.optional(v.string(), ''),
      sequential: v.optional(v.boolean()),
      session,
    });
    if (sequential) return createSequentialKey(client, key, value, { ...options, signal });
    const created = await createKey(client, key, value, options);
    if (created === null) throw fromStatus(Status.ALREADY_EXISTS, 'the key already exists');
    return created;
  },
  'GET /keys': async ({ client, query }) => {
    const kvs = query.has('sequence')
      ? await listSequentialKeys(client, validate(Key, query.get('sequence')))
      : (await client.kv.range(validate(Key, query.get('key')))).kvs;
    return { keys: kvs.map((kv) => ({ key: kv.name, value: kv.text, revision: kv.createRevision })) };
  },
  'DELETE /keys': ({ client, query }) => {
    const existed = client.kv.delete(validate(Key, query.get('key'))).then(({ deleted }) => deleted > 0);
    return orFail(existed, Status.NOT_FOUND, 'no such key');
  },

  'POST /barriers/*': ({ client, body }, name) =>
    orFail(
      new Barrier(client, name).hold(fields(body, { session })),
      Status.ALREADY_EXISTS,
      'the barrier is held',
    ),
  'GET /barriers/*': (request, name) =>
    orFail(new Barrier(request.client, name).wait(waiting(request)), Status.ABORTED, 'the barrier is held'),
  'DELETE /barriers/*': ({ client }, name) =>
    orFail(new Barrier(client, name).release(), Status.NOT_FOUND, 'the barrier is not held'),

  'GET /queues/*': ({ client }, name) => new Queue(client, name).stats(),
  'POST /queues/*': async ({ client, body }, name) => ({
    id: await new Queue(client, name).push(fields(body, { value: v.string() }).value),
  }),
  'POST /queues/*/take': async (request, name) => {
    const options = { ...fields(request.body, { ttlSec: v.optional(TtlSec) }), ...waiting(request) };
    const delivery = await new Queue(request.client, name).take(options);
    return delivery && { ...delivery, value: toText(delivery.value) };
  },
  'POST /queues/*/ack': onDelivery('ack'),
  'POST /queues/*/release': onDelivery('release'),
  'POST /queues/*/extend': onDelivery('extend'),

  'GET /counters/*': async ({ client }, name) => ({ value: await new Counter(client, name).get() }),
  'POST /counters/*': async ({ client, body, signal }, name) => {
    const { delta } = fields(body, { delta: v.optional(v.number()) });
    return { value: await new Counter(client, name).add(delta, { signal }) };
  },
};

/** Like `registry.watch`, whose generator would keep the last listing while it waits for the next. */
function listingsOf(
  registry: ServiceRegistry,
  name: string,
  options: Parameters<ServiceRegistry['watch']>[1],
): AsyncIterable<object> {
  let version = '';
  const next = async (): Promise<IteratorResult<object>> => {
    const value = await registry.poll(name, version, options);
    version = value.version;
    return { value };
  };
  return { [Symbol.asyncIterator]: () => ({ next }) };
}
