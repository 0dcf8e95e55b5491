/** `--bootstrap-defrag-threshold-megabytes`: gives unused space back before clients are served. */
import type { MemberStatus } from '../consensus/host.ts';
import { NoRoomForCopyError } from '../errors.ts';

/** A failure, such as no room for the copy, is logged and leaves the database as it was. */
export async function defragmentAtStartup(
  member: MemberStatus,
  thresholdBytes: number,
  wouldCopyFillDisk: () => boolean,
): Promise<void> {
  if (thresholdBytes === 0) return;
  const { totalBytes, inUseBytes } = member.store.sizes();
  if (totalBytes - inUseBytes < thresholdBytes) return;
  member.log('info', 'defragmenting before serving', {
    'size-bytes': totalBytes,
    'in-use-bytes': inUseBytes,
  });
  const error = wouldCopyFillDisk()
    ? new NoRoomForCopyError()
    : await new Promise<Error | null>((resolve) => member.store.defragment(resolve));
  if (error !== null) member.log('warn', 'defragmenting before serving failed', { error });
}
