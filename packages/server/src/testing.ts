/** `@quorate/server/testing`: internals for running members in a simulated `World`. Not a stable API. */

export { AlarmKind } from './apply/alarms.ts';
export { initialCluster } from './cluster/bootstrap.ts';
export { writeLog } from './cluster/new-log.ts';
export { completion } from './errors.ts';
export { leaseRow, readLease } from './lease/lease.ts';
export { Lessor } from './lease/lessor.ts';
export { followRetention } from './member/auto-compaction.ts';
export { ClientGate } from './member/client-gate.ts';
export { Member } from './member/member.ts';
export { startMember } from './member/start-member.ts';
export { memberIdOf } from './membership/ids.ts';
export { unstartedMember, writeInitialMembers } from './membership/members.ts';
export { bcryptHasher } from './node/bcrypt.ts';
export { createServices, type Services } from './services/services.ts';
export { encodeRevisionKey, encodeUint64 } from './snapshot-file/schema.ts';
export { encodeFile, measureFile } from './snapshot-file/snapshot-encoder.ts';
