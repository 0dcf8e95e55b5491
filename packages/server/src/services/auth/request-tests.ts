/** Tests of an encoded request, for the methods whose policy depends on what is asked. */
import {
  AlarmRequest,
  AlarmRequest_AlarmAction,
  MemberListRequest,
  MoveLogin,
  TxnRequest,
} from '@quorate/proto';
import { decodeRangeRequest } from '../kv/requests.ts';

type RequestTest = (request: Uint8Array) => boolean;

export const hasOnlyRanges: RequestTest = orElse(false, (bytes) => {
  const { success, failure } = TxnRequest.decode(bytes);
  return [...success, ...failure].every((step) => step.requestRange !== undefined);
});

export const isAlarmList: RequestTest = orElse(
  false,
  (bytes) => AlarmRequest.decode(bytes).action === AlarmRequest_AlarmAction.GET,
);

export const isLoginForMove: RequestTest = orElse(false, (bytes) => MoveLogin.decode(bytes).forMove);

export const isLocalList: RequestTest = orElse(
  true,
  (bytes) => !MemberListRequest.decode(bytes).linearizable,
);

export const isSerializable: RequestTest = orElse(true, (bytes) => decodeRangeRequest(bytes).serializable);

/** @param ifMalformed true lets a request that cannot be decoded reach its handler, which reports that */
function orElse(ifMalformed: boolean, test: RequestTest): RequestTest {
  return (request) => {
    try {
      return test(request);
    } catch {
      return ifMalformed;
    }
  };
}
