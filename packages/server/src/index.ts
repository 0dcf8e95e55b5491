/** An etcd-compatible server, for the `quorate` executable and for programs that embed one. */

export { mappedBytes } from '@quorate/mvcc';
export type { MemberInfo } from './cluster/members.ts';
// Configuration: flags, variables, file.
export { resolveConfig, type ServerConfig } from './config/config.ts';
export { type FlagName, findFlag } from './config/flags.ts';
export { helpText, versionText } from './config/help.ts';
export { ConfigError, type Intent, loadConfig, UsageError } from './config/load.ts';
export { isLogFile, type LoggerOptions } from './config/log.ts';
export { withAbsolutePaths } from './config/paths.ts';
export { type FlagValue, parseValue, Settings } from './config/settings.ts';
// The member and its environment.
export { remedyFor } from './diagnostics/remedy.ts';
export type { Env, Logger, LogLevel, Timer } from './env.ts';
export { DomainError } from './errors.ts';
export { DataFolderError, type DataFolderProblem } from './member/data-folder.ts';
export { type Failpoint, listFailpoints, NO_FAILPOINTS } from './member/failpoints.ts';
export type { Member } from './member/member.ts';
export type { MemberLimits } from './member/member-config.ts';
export {
  DEFAULT_MEMBER_CONFIG,
  type MemberConfig,
  type NetworkOwner,
  type World,
} from './member/member-config.ts';
export { startMember } from './member/start-member.ts';
export { createLogger, type ProcessLogger } from './node/logger.ts';
export { guardProcess } from './node/process-guard.ts';
export { nodeWorld } from './node/world.ts';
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
