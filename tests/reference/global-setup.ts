/** Before slow and long tests: builds the real etcd once and tells every test process where it is. */
import { buildReference } from './build.ts';

export default async function setup(): Promise<void> {
  if (process.env.QUORATE_ETCD_FOLDER !== undefined) return;
  const folder = await buildReference();
  if (folder !== null) process.env.QUORATE_ETCD_FOLDER = folder;
  else console.warn('There is no Go here: every test against the real etcd is skipped.');
}
