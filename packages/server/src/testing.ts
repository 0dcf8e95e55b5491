/** `@quorate/server/testing`: internals for running members in a simulated `World`. Not a stable API. */

export { initialCluster } from './cluster/bootstrap.ts';
export { writeLog } from './cluster/new-log.ts';
export { completion } from './errors.ts';
export { Lessor } from './lease/lessor.ts';
export { ClientGate } from './member/client-gate.ts';
export { Member } from './member/member.ts';
export { type ComponentFactories, startMember } from './member/start-member.ts';
export { memberIdOf } from './membership/ids.ts';
export { unstartedMember, writeInitialMembers } from './membership/members.ts';
export { bcryptHasher } from './node/bcrypt.ts';
export { createServices, type Services } from './services/services.ts';
