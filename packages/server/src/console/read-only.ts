/**
 * `--console read-only`. A browser names the page's origin in every call to the gateway, and a page cannot
 * prevent that. So each call with an origin that `--cors` does not name counts as the console's.
 */
import { type CallContext, type Handler, type HandlerTable, Status } from '@quorate/grpc-server';
import { parseOrigin } from '../config/browser-access.ts';
import { holds, methodPolicies } from '../services/auth/policy.ts';

const REFUSAL = 'the console is read-only: this member runs with --console read-only';

export function readOnlyForPages(
  handlers: HandlerTable,
  corsOrigins: readonly string[],
  maxTxnOps: number,
): HandlerTable {
  const policies = methodPolicies(maxTxnOps);
  const named = new Set<unknown>(corsOrigins.map(parseOrigin));
  const isPage = ({ metadata }: CallContext): boolean => {
    const origin = metadata.get('grpcgateway-origin');
    return origin !== undefined && !named.has(origin);
  };
  const guarded = (path: string, handler: Handler): Handler => {
    const onlyReads = policies.get(path)?.onlyReads;
    if (onlyReads === true) return handler;
    if (handler.kind === 'unary')
      return {
        kind: 'unary',
        handle(request, call) {
          if (isPage(call) && !holds(onlyReads, request)) call.fail(Status.PERMISSION_DENIED, REFUSAL);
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
  return new Map(Array.from(handlers, ([path, handler]) => [path, guarded(path, handler)]));
}
