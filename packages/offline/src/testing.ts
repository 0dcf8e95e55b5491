/** `@quorate/offline/testing` has the parts that tests of whole members look into. It is not a stable API. */

export { ReplayStore, replayChain } from './backup/replay.ts';
export { withEtcdDatabase } from './etcd-format/etcd-database.ts';
export { translateEntry } from './etcd-format/etcd-entries.ts';
export { readEtcdLog } from './etcd-format/etcd-wal.ts';
export { OFFLINE_ENV, withStore } from './files.ts';
export { fillFolder, makeFolder, type NewFolder } from './new-folder.ts';
