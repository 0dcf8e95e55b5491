/** An etcd-compatible server, for the `quorate` executable and for programs that embed one. */

export { mappedBytes } from '@quorate/mvcc';
export { withScheduler } from '@quorate/runtime';
// Configuration: flags, variables, file.
export { resolveConfig, type ServerConfig } from './config/config.ts';
export { type FlagName, findFlag } from './config/flags.ts';
export { helpText, versionText } from './config/help.ts';
export { ConfigError, type Intent, loadConfig, UsageError } from './config/load.ts';
export { isLogFile, type LoggerOptions } from './config/log.ts';
export type { MemberLimits } from './config/member-config.ts';
export { DEFAULT_MEMBER_CONFIG, type MemberConfig } from './config/member-config.ts';
export { expandHome, withAbsolutePaths } from './config/paths.ts';
export { type FlagValue, parseValue, Settings } from './config/settings.ts';
export { DataFolderError, type DataFolderProblem } from './data-folder/data-folder.ts';
export type { Env, Logger, LogLevel, Timer } from './env.ts';
export { DomainError } from './errors.ts';
export { type Failpoint, listFailpoints, NO_FAILPOINTS } from './failures/failpoints.ts';
// The member and its environment.
export { remedyFor } from './failures/remedy.ts';
export type { Member } from './member/member.ts';
export { startMember } from './member/start-member.ts';
export type { World } from './member/world.ts';
export type { MemberInfo } from './membership/members.ts';
export { createLogger, type ProcessLogger } from './node/logger.ts';
export { guardProcess } from './node/process-guard.ts';
export { memoryWorld, nodeWorld } from './node/world.ts';
// The server.
export { type Server, startServer } from './server.ts';
export {
  type CallHandler,
  type MessageKind,
  type Network,
  NO_PEERS,
  type PeerReport,
  type Presence,
  type SnapshotContent,
  type SnapshotListener,
} from './transport/network.ts';
export type { NetworkOwner } from './transport/owner.ts';
export type { Process, ProcessJudge } from './transport/process.ts';
export { afterFirstElection } from './wiring/warm-up.ts';
