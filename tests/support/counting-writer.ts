/**
 * A program with the certificate in `app` that puts numbered keys through one client, whatever happens to the
 * cluster, until the file `stop` exists. It then says which acknowledged keys are missing. Only those after
 * the number in the file `backed-up` may be.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, prefix } from '@quorate/client';

const BALLAST = 'x'.repeat(20_000);
const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((name) => readFileSync(`app/${name}`));
await using client = connect({
  endpoints: process.argv.slice(2),
  tls: { ca, cert, key },
  callTimeoutMs: 30_000,
});

const acknowledged: number[] = [];
let sinceFailure = 0;
let failures = 0;
for (let count = 0; !existsSync('stop') || sinceFailure < 10; count++) {
  try {
    await client.kv.put(`/app/count/${count}`, '');
    acknowledged.push(count);
    writeFileSync('count.next', `${count}`);
    renameSync('count.next', 'count');
    await client.kv.put('/app/ballast', BALLAST);
    sinceFailure++;
  } catch {
    failures++;
    sinceFailure = 0;
  }
  await sleep(20);
}

const { kvs } = await client.kv.range(prefix('/app/count/'));
const found = new Set(kvs.map((kv) => Buffer.from(kv.key).toString()));
const missing = acknowledged.filter((count) => !found.has(`/app/count/${count}`));
const safe = existsSync('backed-up') ? Number(readFileSync('backed-up', 'utf8')) : Number.POSITIVE_INFINITY;
const lost = missing.filter((count) => count <= safe);
console.log(`the writer met ${failures} failures, went on, and lost ${lost.join(' ') || 'nothing'}`);
