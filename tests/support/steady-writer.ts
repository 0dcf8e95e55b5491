/**
 * A program that writes to the members in its arguments until the file `stop` exists. It uses the folder
 * `app`, and `app-new` once that is there. Half of its calls open a connection, so that handshakes are tried.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@quorate/client';

const failures: string[] = [];

function connectAs(folder: string, endpoint: string) {
  const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((name) =>
    readFileSync(`${folder}/${name}`),
  );
  return connect({ endpoints: [endpoint], tls: { ca, cert, key }, callTimeoutMs: 30_000 });
}

async function writeAs(folder: string, isOver: () => boolean): Promise<void> {
  await Promise.all(
    process.argv.slice(2).map(async (endpoint) => {
      await using lasting = connectAs(folder, endpoint);
      for (let count = 0; !isOver(); count++) {
        await using fresh = connectAs(folder, endpoint);
        for (const client of [lasting, fresh])
          await client.kv
            .put('/app/count', `${count}`)
            .catch((error) => failures.push(`${folder}: ${error}`));
        writeFileSync(`writes-as-${folder}`, '');
        await sleep(50);
      }
    }),
  );
}

// The last file that `cert issue` writes is `ca.crt`.
const hasNew = (): boolean => existsSync('app-new/ca.crt') && readFileSync('app-new/ca.crt').length > 0;
await writeAs('app', () => hasNew() || existsSync('stop'));
if (hasNew()) await writeAs('app-new', () => existsSync('stop'));
console.log(failures.length === 0 ? 'no call failed' : failures.join('\n'));
