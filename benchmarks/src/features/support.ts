/** What the rows of single features share. Each runs at a usual size and at ten times that. */
import { type Client, op } from '@quorate/client';
import { median } from '../figures.ts';

export interface Course {
  readonly repeats: number;
  readonly dataDirectory: string;
  /** Multiplies every size and duration, so that a quick run only shows that the row works. */
  readonly scale: number;
}

const OPS_PER_TXN = 100;
const TXNS_IN_FLIGHT = 8;

export function sizesOf(usual: number, { scale }: Course): number[] {
  return [1, 10].map((factor) => Math.ceil(usual * factor * scale));
}

/** Calls `work` with each index below `count`, `concurrency` at a time. */
export async function forEachIndex(
  count: number,
  concurrency: number,
  work: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const loop = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, loop));
}

/** Runs the operations for the indexes below `count`, in large transactions. */
export function writeAll(
  client: Client,
  count: number,
  opOf: (index: number) => ReturnType<typeof op.put | typeof op.delete>,
): Promise<void> {
  return forEachIndex(Math.ceil(count / OPS_PER_TXN), TXNS_IN_FLIGHT, (txn) => {
    const first = txn * OPS_PER_TXN;
    const ops = Array.from({ length: Math.min(OPS_PER_TXN, count - first) }, (_, i) => opOf(first + i));
    return client.kv
      .txn()
      .do(...ops)
      .commit();
  });
}

/** A key like those of Kubernetes. Neighbouring indexes give keys that lie far apart. */
export function podKey(index: number): string {
  const scattered = Math.imul(index, 0x9e3779b1) >>> 0;
  return `/registry/pods/namespace-${scattered % 200}/pod-${scattered}`;
}

export function putPod(index: number): ReturnType<typeof op.put> {
  return op.put(podKey(index), 'v'.repeat(256));
}

/** Measures the contenders in turns. @returns the median of each */
export async function inTurns<Contender>(
  contenders: readonly Contender[],
  repeats: number,
  measure: (contender: Contender) => Promise<number>,
): Promise<number[]> {
  const figures = contenders.map((): number[] => []);
  for (let repeat = 0; repeat < repeats; repeat++)
    for (const [at, contender] of contenders.entries()) figures[at]!.push(await measure(contender));
  return figures.map((each) => median(each));
}

export async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const cell = (value: string | number): string =>
    typeof value === 'string' ? value : value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
  const line = (cells: readonly (string | number)[]): string => `| ${cells.map(cell).join(' | ')} |`;
  return [line(head), `|---|${'---:|'.repeat(head.length - 1)}`, ...rows.map(line)].join('\n');
}

export const ratio = (value: number): string => `${value.toFixed(2)}x`;
