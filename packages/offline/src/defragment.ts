/** Gives the unused space of a stopped member's store back to the file system. */
import { completion } from '@quorate/server/internal';
import { withMemberStore } from './files.ts';

/** @throws OfflineError if it is not a data folder or a server is using it; errors of the store */
export function defragmentFolder(directory: string): Promise<void> {
  return withMemberStore(directory, (store) => completion((done) => store.defragment(done)));
}
