/**
 * The real etcd, in the release that we are measured against, built from its published modules.
 *
 * `node tests/reference/build.ts` prints the folder with `etcd`, `etcdctl` and `etcdutl`. Vitest does the
 * same when needed and hands the folder on as `QUORATE_ETCD_FOLDER`; `findEtcd` of `@quorate/testing`
 * looks there.
 */
import { buildGo } from '../support/go.ts';

/** @returns the folder with the programs, or null when this machine has no Go */
export function buildReference(): Promise<string | null> {
  return buildGo({
    module: 'tests/reference',
    programs: {
      etcd: 'go.etcd.io/etcd/server/v3',
      etcdctl: 'go.etcd.io/etcd/etcdctl/v3',
      etcdutl: 'go.etcd.io/etcd/etcdutl/v3',
    },
  });
}

if (import.meta.main) {
  const folder = await buildReference();
  if (folder === null) console.error('There is no Go here, so the real etcd could not be built.');
  else console.log(folder);
}
