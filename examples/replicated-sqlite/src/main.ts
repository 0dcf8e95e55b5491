// One node of a replicated SQLite database. See the README for its arguments and requests.
import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { jsonCodec, startRaftNode } from '@quorate/raft-node';
import { openDatabase } from './database.ts';
import { MIGRATIONS } from './migrations.ts';
import { parsePeer } from './peer.ts';

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'string', default: '0' }, cluster: { type: 'string', default: '' } },
});
const [self = '', founders = '', dir = '', httpPort = ''] = positionals;
const { id, address } = parsePeer(self);
if (!/^\d+$/.test(values.release)) throw new Error('--release takes a whole number');
// A real service has all of its migrations. This one can play each of its releases.
const database = openDatabase(MIGRATIONS.slice(0, Number(values.release)));

const node = await startRaftNode({
  id,
  dir,
  listen: address,
  peers: founders.split(',').map(parsePeer),
  clusterName: values.cluster,
  codec: jsonCodec<string>(),
  machine: database,
});
node.on('warning', (description: string) => console.error(`node ${id}: ${description}`));

const routes: Record<string, (body: string, response: ServerResponse) => Promise<unknown>> = {
  '/execute': (sql: string) => node.propose(sql),
  '/query': (sql: string) => node.read(() => database.query(sql)),
  '/add': (peer: string) => node.addMember(parsePeer(peer)),
  '/snapshot': () => node.snapshot(),
  '/backup': (_: string, response: ServerResponse) => node.exportSnapshot(response),
  '/members': () => node.read(() => node.status().members.map((each) => `${each.id} ${each.role}`)),
  '/status': async () => {
    const { role, version, canStop, problems } = node.status();
    return { role, version, canStop, problems };
  },
};
createServer(async (request, response) => {
  const answer = (status: number, result: object): void =>
    void (response.headersSent || response.writeHead(status).end(`${JSON.stringify(result)}\n`));
  // A browser names an origin in every POST, so this keeps web pages out.
  const route = request.method === 'POST' && !request.headers.origin && routes[request.url ?? ''];
  try {
    if (!route) throw new Error(`POST to one of ${Object.keys(routes).join(', ')}`);
    const result: object = (await route((await text(request)).trim(), response)) ?? {};
    answer('error' in result ? 400 : 200, result);
  } catch (error) {
    answer(route ? 503 : 404, { error: (error as Error).message });
  }
}).listen(Number(httpPort), '127.0.0.1', () => console.log(`node ${id} serves port ${httpPort}`));
