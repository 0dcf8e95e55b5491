// One node of a replicated SQLite database. See the README for its arguments and requests.
import { createServer } from 'node:http';
import { constants, DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { jsonCodec, type Peer, startRaftNode } from '@quorate/raft-node';

function parsePeer(word: string): Peer {
  const [id = '', address = ''] = word.trim().split('=');
  return { id: BigInt(id), address };
}

const [self = '', founders = '', dir = '', httpPort = ''] = process.argv.slice(2);
const { id, address } = parsePeer(self);
const db = new DatabaseSync(':memory:');

// Every node must reach the same state, so SQL may not use chance, the clock, or what a snapshot lacks.
const UNSAFE = `random randomblob date time datetime julianday unixepoch strftime timediff current_date
  current_time current_timestamp changes total_changes last_insert_rowid`;
for (const name of UNSAFE.split(/\s+/)) {
  db.function(name, { varargs: true }, () => {
    throw new Error(`${name}() would differ between nodes: send its value instead`);
  });
}
const { SQLITE_ATTACH, SQLITE_PRAGMA, SQLITE_SAVEPOINT, SQLITE_TRANSACTION } = constants;
const DENIED = [SQLITE_ATTACH, SQLITE_PRAGMA, SQLITE_SAVEPOINT, SQLITE_TRANSACTION];
const authorize = (action: number, _a: unknown, _b: unknown, schema: string | null): number =>
  DENIED.includes(action) || schema === 'temp' ? constants.SQLITE_DENY : constants.SQLITE_OK;

// A bad statement fails on every node alike, so its error is a result. Throwing would stop the node.
function run(sql: string, isReadOnly: boolean): object {
  db.exec(`pragma query_only = ${isReadOnly}`);
  db.setAuthorizer(authorize);
  try {
    const statement = db.prepare(sql);
    return statement.sourceSQL === sql ? { rows: statement.all() } : { error: 'send one statement' };
  } catch (error) {
    if ((error as { errstr?: string }).errstr === 'out of memory') throw error;
    return { error: (error as Error).message };
  } finally {
    db.setAuthorizer(null);
  }
}

const node = await startRaftNode({
  id,
  dir,
  listen: address,
  peers: founders.split(',').map(parsePeer),
  codec: jsonCodec<string>(),
  machine: {
    apply: (sql: string) => run(sql, false),
    snapshot: () => db.serialize(),
    restore: (bytes: Uint8Array) => db.deserialize(bytes),
  },
});

const routes: Record<string, (body: string) => Promise<unknown>> = {
  '/execute': (sql: string) => node.propose(sql),
  '/query': (sql: string) => node.read(() => run(sql, true)),
  '/add': (peer: string) => node.addMember(parsePeer(peer)),
  '/snapshot': () => node.snapshot(),
  '/members': () => node.read(() => node.status().members.map((each) => `${each.id} ${each.role}`)),
};
createServer(async (request, response) => {
  // A browser names an origin in every POST, so this keeps web pages out.
  const route = request.method === 'POST' && !request.headers.origin && routes[request.url ?? ''];
  try {
    if (!route) throw new Error(`POST to one of ${Object.keys(routes).join(', ')}`);
    const result: object = (await route((await text(request)).trim())) ?? {};
    response.writeHead('error' in result ? 400 : 200).end(`${JSON.stringify(result)}\n`);
  } catch (error) {
    response.writeHead(route ? 503 : 404).end(`${JSON.stringify({ error: (error as Error).message })}\n`);
  }
}).listen(Number(httpPort), '127.0.0.1', () => console.log(`node ${id} serves port ${httpPort}`));
