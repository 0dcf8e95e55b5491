/** The Cluster service: membership. */
import { services } from '@quorate/proto';
import { checkOptions, is } from '../base/check-options.ts';
import { CALL_RULES, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type Header, toHeader } from '../base/response.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';

export interface Member {
  readonly id: bigint;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** The members of the cluster. */
export class Cluster {
  readonly #rpc: RpcClient;

  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /**
   * Members by id.
   * @param options.serializable answer from the member's own state, without asking the cluster
   */
  async memberList(
    options: { serializable?: boolean } & CallOptions = {},
  ): Promise<{ header: Header; members: readonly Member[] }> {
    checkOptions(options, { serializable: is.boolean, ...CALL_RULES });
    const request = { linearizable: !(options.serializable ?? false) };
    const response = await this.#rpc.unary(
      services['etcdserverpb.Cluster'].MemberList,
      request,
      'read',
      options,
    );
    return {
      header: toHeader(response.header),
      members: response.members.map((member) =>
        printable({
          id: member.ID,
          name: member.name,
          peerUrls: member.peerURLs,
          clientUrls: member.clientURLs,
          isLearner: member.isLearner,
        }),
      ),
    };
  }
}
