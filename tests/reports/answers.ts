/** User reports about a running server's responses. Each uses its own keys. */
import { base64, type Server } from './server.ts';

export interface AnswerReport {
  readonly report: string;
  readonly ask: (server: Server) => Promise<unknown>;
  readonly answer: unknown;
}

const put = (server: Server, key: string, value = 'v') =>
  server.post('kv/put', { key: base64(key), value: base64(value) });

/** With an alarm in force. */
async function alarmed<T>(server: Server, ask: () => Promise<T>): Promise<T> {
  const alarm = { memberID: '7', alarm: 'NOSPACE' };
  await server.post('maintenance/alarm', { action: 'ACTIVATE', ...alarm });
  const answer = await ask();
  await server.post('maintenance/alarm', { action: 'DEACTIVATE', ...alarm });
  return answer;
}

const NO_SPACE = [429, { code: 8, message: 'etcdserver: mvcc: database space exceeded' }];
const NO_LEASE = [404, { code: 5, message: 'etcdserver: requested lease not found' }];

export const answerReports: readonly AnswerReport[] = [
  // `/health` tells of an alarm.
  {
    report: 'etcd-io/etcd#11599',
    ask: (server) => alarmed(server, () => server.get('/health')),
    answer: [503, '{"health":"false","reason":"ALARM NOSPACE"}'],
  },
  // A liveness probe can leave a full database out.
  {
    report: 'kubernetes/kubernetes#110744',
    ask: (server) => alarmed(server, () => server.get('/health?serializable=true&exclude=NOSPACE')),
    answer: [200, '{"health":"true","reason":""}'],
  },
  // A full database lets deletions through, in transactions too.
  {
    report: 'milvus-io/milvus#6753',
    async ask(server) {
      await put(server, 'milvus/a');
      const drop = { request_delete_range: { key: base64('milvus/a') } };
      const make = { request_put: { key: base64('milvus/b') } };
      return alarmed(server, async () => [
        await server.post('kv/txn', { success: [make, drop] }),
        await server.post('kv/txn', { success: [drop] }),
      ]);
    },
    answer: [NO_SPACE, [200, { succeeded: true, responses: [{ response_delete_range: { deleted: '1' } }] }]],
  },
  // Renewing a lease that is gone gives an answer without a TTL.
  {
    report: 'dims/etcd3-gateway#1',
    ask: (server) => server.lines('lease/keepalive', { ID: '999999' }, 1),
    answer: [{ result: { ID: '999999' } }],
  },
  // A put with a lease that is gone fails with NOT_FOUND.
  {
    report: 'kragniz/python-etcd3#1838',
    ask: (server) => server.post('kv/put', { key: base64('python'), lease: '999999' }),
    answer: NO_LEASE,
  },
  // Revoking a lease that is gone fails with NOT_FOUND.
  {
    report: 'microsoft/etcd3#50',
    ask: (server) => server.post('lease/revoke', { ID: '999999' }),
    answer: NO_LEASE,
  },
  // The id of a revoked lease can be granted again.
  {
    report: 'moleculerjs/moleculer#918',
    async ask(server) {
      const lease = { ID: '4711', TTL: '60' };
      await server.post('lease/grant', lease);
      await server.post('lease/revoke', lease);
      return server.post('lease/grant', lease);
    },
    answer: [200, { ID: '4711', TTL: '60' }],
  },
  // A watch from a compacted revision is created, then cancelled.
  {
    report: 'apache/apisix#2680',
    async ask(server) {
      for (const value of ['1', '2', '3']) await put(server, 'apisix', value);
      const answer = await fetch(`${server.clientUrl}/v3/kv/range`, {
        method: 'POST',
        body: '{"key":"YQ=="}',
      });
      const { header } = (await answer.json()) as { header: { revision: string } };
      await server.post('kv/compaction', { revision: header.revision });
      const create_request = { key: base64('apisix'), start_revision: '2' };
      const lines = (await server.lines('watch', { create_request }, 2)) as { result: object }[];
      return lines.map(({ result }) => 'canceled' in result);
    },
    answer: [false, true],
  },
  // A watch through the gateway stays open until something happens.
  {
    report: 'etcd-io/etcd#6055',
    ask: (server) =>
      server.lines('watch', { create_request: { key: base64('later') } }, 2, () => put(server, 'later')),
    answer: [
      { result: { created: true } },
      { result: { events: [{ kv: { key: base64('later'), version: '1', value: base64('v') } }] } },
    ],
  },
  // A leader's lock works as a transaction through the gateway.
  {
    report: 'patroni/patroni#1162',
    async ask(server) {
      const key = base64('/service/batman/leader');
      const lock = {
        compare: [{ key, target: 'CREATE', create_revision: '0', result: 'EQUAL' }],
        success: [{ request_put: { key, value: base64('one') } }],
        failure: [{ request_range: { key } }],
      };
      return [await server.post('kv/txn', lock), await server.post('kv/txn', lock)];
    },
    answer: [
      [200, { succeeded: true, responses: [{ response_put: {} }] }],
      [
        200,
        {
          responses: [
            {
              response_range: {
                kvs: [{ key: base64('/service/batman/leader'), version: '1', value: base64('one') }],
                count: '1',
              },
            },
          ],
        },
      ],
    ],
  },
  // A value that is too large fails with INVALID_ARGUMENT.
  {
    report: 'milvus-io/milvus#18067',
    ask: (server) => put(server, 'large', 'x'.repeat(1_600_000)),
    answer: [400, { code: 3, message: 'etcdserver: request is too large' }],
  },
  // A transaction that puts a key twice is refused.
  {
    report: 'etcd-io/etcd#4376',
    ask: (server) => {
      const twice = { request_put: { key: base64('twice') } };
      return server.post('kv/txn', { success: [twice, twice] });
    },
    answer: [400, { code: 3, message: 'etcdserver: duplicate key given in txn request' }],
  },
  // Paths of the v2 API are not there.
  {
    report: 'traefik/traefik#3635',
    ask: (server) => server.get('/v2/keys/traefik'),
    answer: [404, '404 page not found'],
  },
];
