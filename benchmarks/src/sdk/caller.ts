/**
 * The process of one library, so that each has its own heap and compiled code. It runs the jobs that it gets.
 */
import { KEY_COUNT, type SdkFigures, type SdkJob, type SdkRow, VALUE, VERSIONS } from './rows.ts';

/** Each resolves with the number of things that it has done, and throws if the answer is wrong. */
type Work = Record<SdkRow['work'], (turn: number) => Promise<number>> & { close(): void };

const EVENTS = KEY_COUNT * VERSIONS;

function check(isRight: boolean): number {
  if (!isRight) throw new Error('the answer is wrong');
  return 1;
}

async function sdk(endpoint: string): Promise<Work> {
  const { connect, prefix } = await import('@quorate/client');
  const client = connect(endpoint);
  return {
    get: async (turn) => check((await client.kv.get(`data/${turn % KEY_COUNT}`))?.text === VALUE),
    put: async (turn) => check((await client.kv.put(`put/${turn % KEY_COUNT}`, VALUE)).header.revision > 0),
    list: async () => check((await client.kv.range(prefix('data/'))).kvs.length === KEY_COUNT),
    async watch() {
      let count = 0;
      for await (const { events } of client.watch(prefix('data/'), { startRevision: 1 })) {
        count += events.length;
        if (count === EVENTS) break;
      }
      return count;
    },
    close: () => client.close(),
  };
}

async function etcd3(endpoint: string): Promise<Work> {
  const { Etcd3 } = await import('etcd3');
  const client = new Etcd3({ hosts: endpoint });
  return {
    get: async (turn) => check((await client.get(`data/${turn % KEY_COUNT}`).string()) === VALUE),
    put: async (turn) =>
      check(Number((await client.put(`put/${turn % KEY_COUNT}`).value(VALUE)).header.revision) > 0),
    list: async () => check((await client.getAll().prefix('data/').exec()).kvs.length === KEY_COUNT),
    async watch() {
      const watcher = client.watch().prefix('data/').startRevision('1').watcher();
      let count = 0;
      await new Promise<void>((resolve, reject) => {
        watcher.on('error', reject).on('put', () => {
          if (++count === EVENTS) resolve();
        });
      });
      await watcher.cancel();
      return count;
    },
    close: () => client.close(),
  };
}

async function measure(work: Work, row: SdkRow, seconds: number): Promise<SdkFigures> {
  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  let turn = 0;
  let done = 0;
  const caller = async (): Promise<void> => {
    do {
      const count = await work[row.work](turn++);
      done += count;
    } while (performance.now() - startMs < 1000 * seconds);
  };
  await Promise.all(Array.from({ length: row.callers }, caller));
  const { user, system } = process.cpuUsage(startCpu);
  return { perSec: (1000 * done) / (performance.now() - startMs), clientCpuUs: (user + system) / done };
}

const open = process.argv[2] === 'sdk' ? sdk : etcd3;
const works = new Map<string, Work>();

process.on('message', async ({ row, endpoint, seconds }: SdkJob) => {
  const work = works.get(endpoint) ?? (await open(endpoint));
  works.set(endpoint, work);
  process.send!(await measure(work, row, seconds));
});
process.on('disconnect', () => {
  for (const work of works.values()) work.close();
  process.exit();
});
