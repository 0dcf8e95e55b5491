import { Driver } from './driver.ts';
import type { Codec, SnapshotContent } from './machine.ts';
import { type AnyOptions, type RaftNodeOptions, settingsOf } from './options.ts';
import { RaftNode } from './raft-node.ts';
import { checkInheritedLog, checkNotDiverged, storedIndexOf } from './recovery.ts';

/**
 * Starts a node, and resolves once its machine has what the node knew to be committed. It does not wait for a
 * leader; requests do.
 */
export function startRaftNode<Result, Content extends SnapshotContent>(
  options: RaftNodeOptions<Buffer, Result, Content> & { readonly codec?: undefined },
): Promise<RaftNode<Uint8Array, Result>>;
/** With a codec, `propose` and `apply` take commands of its type instead of bytes. */
export function startRaftNode<Command, Result, Content extends SnapshotContent>(
  options: RaftNodeOptions<Command, Result, Content> & { readonly codec: Codec<Command> },
): Promise<RaftNode<Command, Result>>;
export async function startRaftNode(options: object): Promise<RaftNode<unknown, unknown>> {
  const settings = settingsOf(options as AnyOptions);
  const recovered = await settings.storage.open(settings.identity);
  let driver: Driver;
  try {
    checkNotDiverged(settings, recovered);
    checkInheritedLog(settings, recovered);
    driver = new Driver(settings, recovered, await storedIndexOf(settings, recovered));
  } catch (error) {
    await settings.storage.close();
    throw error;
  }
  await driver.start();
  return new RaftNode(driver);
}
