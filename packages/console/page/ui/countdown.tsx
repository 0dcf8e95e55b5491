/** The time that a lease has left. It counts down between two reads. */
import type { Client, LeaseInfo } from '@quorate/client/web';
import type { VNode } from 'preact';
import { duration } from '../lib/format.ts';
import { useLoad, useTicks } from '../lib/load.ts';
import { t } from '../lib/preferences.ts';
import { Bar } from './parts.tsx';

export interface Lease extends LeaseInfo {
  /** On the clock of `performance.now()`. */
  readonly endsMs: number;
}

export async function readLease(
  client: Client,
  id: bigint,
  options: { keys: boolean; signal: AbortSignal },
): Promise<Lease> {
  const info = await client.lease.timeToLive(id, options);
  return { ...info, endsMs: performance.now() + 1000 * info.remainingSec };
}

export function Countdown({ lease: { endsMs, grantedSec, remainingSec } }: { lease: Lease }): VNode {
  const leftSec = (endsMs - useTicks()) / 1000;
  if (remainingSec < 0) return <span>{t('Lease ended', '租约已结束')}</span>;
  return (
    <span class="gauge">
      <Bar share={leftSec / grantedSec} />
      {duration(leftSec)}
    </span>
  );
}

export function LeaseCountdown({ id }: { id: bigint }): VNode {
  const { value } = useLoad<Lease>(
    [String(id)],
    ({ client, signal }) => readLease(client, id, { keys: false, signal }),
    { everyMs: 2000 },
  );
  return value ? <Countdown lease={value} /> : <span>…</span>;
}
