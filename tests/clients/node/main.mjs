/**
 * What users of etcd do from Node, with etcd3. Usage: node main.mjs HOST:PORT,... PREFIX EVENTS TTL SECONDS
 *
 * Prints what it sees, one line each, for `support/story.ts` to judge.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const [addresses, prefix, eventCount, ttl, seconds] = process.argv.slice(2);
const EVENTS = Number(eventCount);
const TTL = Number(ttl);
const BATCH = 20;
let written = false;

const client = new Etcd3({
  hosts: addresses.split(','),
  defaultCallOptions: (context) => (context.isStream ? {} : { deadline: Date.now() + 30_000 }),
});
const own = client.namespace(prefix);

/** A member that is dead, silent or without a leader costs an error; the client takes another by itself. */
async function untilDone(attempt) {
  for (;;) {
    try {
      return await attempt();
    } catch {
      await sleep(100);
    }
  }
}

async function useKeys() {
  await own.put('a').value('one');
  assert.equal((await own.put('a').value('two').getPrevious()).value.toString(), 'one');
  const swap = () =>
    own.if('a', 'Value', '==', 'two').then(own.put('b').value('three'), own.delete().key('a')).commit();
  assert.equal((await swap()).succeeded, true);
  assert.equal((await swap()).succeeded, false);
  assert.deepEqual(await own.getAll().strings(), { b: 'three' });
  assert.equal((await own.delete().key('b')).deleted, '1');
  assert.equal(await own.get('b'), null);
  console.log('keys work');
}

async function write() {
  for (let first = 1; first <= EVENTS; first += BATCH) {
    const puts = Array.from({ length: BATCH }, (_, i) => own.put(`events/${first + i}`).value(first + i));
    await untilDone(() =>
      own
        .if(`events/${first}`, 'Create', '==', 0)
        .then(...puts)
        .commit(),
    );
  }
  written = true;
}

async function watch() {
  const watcher = await own.watch().prefix('events/').startRevision('1').create();
  await new Promise((resolve) => {
    let seen = 0;
    watcher.on('put', ({ value }) => {
      console.log(`event ${value}`);
      if (++seen === EVENTS) resolve();
    });
  });
  await watcher.cancel();
}

async function keepLease() {
  const end = performance.now() + Number(seconds) * 1000;
  const lease = own.lease(TTL);
  const look = async () =>
    console.log(`lease ${(await untilDone(() => own.get('lease'))) === null ? 'gone' : 'held'}`);
  lease.on('lost', (error) => console.log(`lease lost: ${error.message}`));
  await untilDone(() => lease.put('lease').value(''));
  while (performance.now() < end || !written) {
    await look();
    await sleep(TTL * 200);
  }
  await untilDone(() => lease.revoke());
  await look();
}

async function takeTurns(name) {
  while (!written) {
    const lock = own.lock('lock').ttl(TTL);
    try {
      await lock.acquire();
    } catch {
      // Taken, or the member went away: its users ask again.
      await untilDone(() => lock.release());
      await sleep(10);
      continue;
    }
    console.log(`locked ${name}`);
    await sleep(10);
    console.log(`unlocked ${name}`);
    await untilDone(() => lock.release());
  }
}

await useKeys();
await Promise.all([write(), watch(), keepLease(), takeTurns('a'), takeTurns('b'), takeTurns('c')]);
client.close();
console.log('done');
