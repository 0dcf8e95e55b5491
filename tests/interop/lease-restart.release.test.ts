/** A lease's remaining TTL survives crashes, and a renewal restores the full TTL. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '@quorate/client';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { describe, type TestContext, test } from 'vitest';

const installed = findEtcd() !== null;
if (!installed) console.warn('SKIPPED: there is no etcd here, so its leases were not looked at');

const TTL_SEC = 200;
/** A checkpoint is due after five seconds, checked every five, so by this age at least 15 are recorded. */
const AGE_MS = 25_000;
/** The threshold between a full and a checkpointed TTL, with a margin for a slow start. */
const MOST_SEC = TTL_SEC - 13;

/** A server that is killed and started again on what it left. */
class Mortal {
  readonly #start: typeof startQuorate;
  readonly #dataDirectory = mkdtempSync(join(tmpdir(), 'lease-restart-'));
  #server: ServerProcess | null = null;
  #client: Client | null = null;

  constructor(start: typeof startQuorate, { onTestFinished }: TestContext) {
    this.#start = start;
    onTestFinished(async () => {
      this.#client?.close();
      await this.#server?.stop();
      rmSync(this.#dataDirectory, { recursive: true, force: true });
    });
  }

  async revive(): Promise<Client> {
    this.#client?.close();
    await this.#server?.end('SIGKILL');
    this.#server = await this.#start({ dataDirectory: this.#dataDirectory, readyTimeoutMs: 100_000 });
    this.#client = connect(this.#server.endpoint);
    return this.#client;
  }
}

const leftSec = async (client: Client, id: bigint) => (await client.lease.timeToLive(id)).remainingSec;

describe.concurrent('a lease of minutes, and a server that is killed', { timeout: 400_000 }, () => {
  test('it does not get its whole time again; a renewal gives it', async (context) => {
    const { expect } = context;
    const server = new Mortal(startQuorate, context);
    let client = await server.revive();
    const { id } = await client.lease.grant(TTL_SEC);
    do {
      await sleep(AGE_MS);
      client = await server.revive();
    } while ((await leftSec(client, id)) > MOST_SEC);
    await client.lease.keepAliveOnce(id);
    expect(await leftSec(client, id)).toBeGreaterThan(MOST_SEC);
    expect(await leftSec(await server.revive(), id)).toBeGreaterThan(MOST_SEC);
  });

  test.skipIf(!installed)('etcd gives it its whole time', async (context) => {
    const server = new Mortal(startEtcd, context);
    const client = await server.revive();
    const { id } = await client.lease.grant(TTL_SEC);
    await sleep(AGE_MS);
    context.expect(await leftSec(await server.revive(), id)).toBeGreaterThan(MOST_SEC);
  });
});
