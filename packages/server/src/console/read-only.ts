/**
 * `--console read-only`. A browser names the page's origin in every call to the gateway, and a page cannot
 * prevent that. So each call with an origin that `--cors` does not name counts as the console's.
 */
import { type CallContext, type Handler, type HandlerTable, Status } from '@quorate/grpc-server';
import { AlarmRequest, AlarmRequest_AlarmAction, TxnRequest } from '@quorate/proto';
import { parseOrigin } from '../config/browser-access.ts';

const REFUSAL = 'the console is read-only: this member runs with --console read-only';

/** The methods that change nothing. One that is added later is refused until it is named here. */
const READS = new Set([
  ...['Range', 'Watch', 'LeaseTimeToLive', 'LeaseLeases', 'Leader', 'Observe'],
  ...['MemberList', 'Status', 'Hash', 'HashKV', 'Snapshot'],
  ...['Authenticate', 'AuthStatus', 'UserGet', 'UserList', 'RoleGet', 'RoleList'],
  ...['History', 'RevisionAt', 'Usage', 'Search', 'Top', 'QuotaList', 'LimitList'],
]);

export function readOnlyForPages(handlers: HandlerTable, corsOrigins: readonly string[]): HandlerTable {
  const named = new Set<unknown>(corsOrigins.map(parseOrigin));
  const isPage = ({ metadata }: CallContext): boolean => {
    const origin = metadata.get('grpcgateway-origin');
    return origin !== undefined && !named.has(origin);
  };
  const guarded = (name: string, handler: Handler): Handler => {
    if (READS.has(name)) return handler;
    if (handler.kind === 'unary')
      return {
        kind: 'unary',
        handle(request, call) {
          if (isPage(call) && !onlyReads(name, request)) call.fail(Status.PERMISSION_DENIED, REFUSAL);
          else handler.handle(request, call);
        },
      };
    return {
      kind: 'stream',
      open(call) {
        if (!isPage(call)) return handler.open(call);
        call.end(Status.PERMISSION_DENIED, REFUSAL);
        return { onMessage() {}, onHalfClose() {} };
      },
    };
  };
  return new Map(Array.from(handlers, ([path, handler]) => [path, guarded(path.split('/')[2]!, handler)]));
}

function onlyReads(method: string, request: Uint8Array): boolean {
  try {
    if (method === 'Alarm') return AlarmRequest.decode(request).action === AlarmRequest_AlarmAction.GET;
    if (method !== 'Txn') return false;
    const { success, failure } = TxnRequest.decode(request);
    return [...success, ...failure].every((step) => step.requestRange !== undefined);
  } catch {
    return false;
  }
}
