/**
 * The process of one library, so that each has its own heap and compiled code. It runs the jobs that it gets.
 */
import {
  check,
  KEY_COUNT,
  type Library,
  type SdkFigures,
  type SdkJob,
  type Step,
  VALUE,
  VERSIONS,
  type Work,
  type WorkName,
} from './rows.ts';

const EVENTS = KEY_COUNT * VERSIONS;

async function sdk(endpoint: string): Promise<Work> {
  const { connect, prefix } = await import('@quorate/client');
  const client = connect(endpoint);
  return {
    get: () => async (turn) => check((await client.kv.get(`data/${turn % KEY_COUNT}`))?.text === VALUE),
    put: () => async (turn) =>
      check((await client.kv.put(`put/${turn % KEY_COUNT}`, VALUE)).header.revision > 0),
    list: () => async () => check((await client.kv.range(prefix('data/'))).kvs.length === KEY_COUNT),
    watch: () => async () => {
      let count = 0;
      for await (const { events } of client.watch(prefix('data/'), { startRevision: 1 })) {
        count += events.length;
        if (count === EVENTS) break;
      }
      return count;
    },
    ...(await import('./view-work.ts')).viewWork(client),
  };
}

async function etcd3(endpoint: string): Promise<Work> {
  const { Etcd3 } = await import('etcd3');
  const client = new Etcd3({ hosts: endpoint });
  return {
    get: () => async (turn) => check((await client.get(`data/${turn % KEY_COUNT}`).string()) === VALUE),
    put: () => async (turn) =>
      check(Number((await client.put(`put/${turn % KEY_COUNT}`).value(VALUE)).header.revision) > 0),
    list: () => async () => check((await client.getAll().prefix('data/').exec()).kvs.length === KEY_COUNT),
    watch: () => async () => {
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
  };
}

async function measure(step: Step, { callers, seconds }: SdkJob): Promise<SdkFigures> {
  const startMs = performance.now();
  const startCpu = process.cpuUsage();
  let turn = 0;
  let done = 0;
  const caller = async (): Promise<void> => {
    do {
      const count = await step(turn++);
      done += count;
    } while (performance.now() - startMs < 1000 * seconds);
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const { user, system } = process.cpuUsage(startCpu);
  return { perSec: (1000 * done) / (performance.now() - startMs), clientCpuUs: (user + system) / done };
}

async function redis(endpoint: string): Promise<Work> {
  return (await import('./view-work.ts')).redisWork(endpoint);
}

const open = { sdk, etcd3, 'node-redis': redis }[process.argv[2] as Library];
let work: Work | undefined;
const steps = new Map<WorkName, Step>();

// All jobs of a process have the same endpoint.
process.on('message', async (job: SdkJob) => {
  work ??= await open(job.endpoint);
  if (!steps.has(job.work)) steps.set(job.work, await work[job.work]!());
  process.send!(await measure(steps.get(job.work)!, job));
});
process.on('disconnect', () => process.exit());
