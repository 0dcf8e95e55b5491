/** Responses of `/v2/keys` in the three formats of `--output`. */

import { forGo } from '../output/json.ts';
import { print, type Session } from './session.ts';

/** The server leaves out what is empty or zero. */
export interface V2Node {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly nodes?: readonly V2Node[];
  readonly createdIndex?: number;
  readonly modifiedIndex?: number;
  readonly expiration?: string;
  readonly ttl?: number;
}

export interface KeyResponse {
  readonly action: string;
  readonly node: V2Node;
  readonly prevNode?: V2Node;
  /** `X-Etcd-Index`. */
  readonly index: number;
}

export function isSimple({ globals }: Session): boolean {
  return globals.string('output') === 'simple';
}

export function printResponse(session: Session, { action, node, prevNode, index }: KeyResponse): void {
  const format = session.globals.string('output');
  const { key = '', value = '', createdIndex = 0, modifiedIndex = 0, ttl = 0 } = node;
  const previous = `PrevNode.Value: ${prevNode?.value ?? ''}`;
  if (format === 'simple') print(session, action === 'delete' ? previous : value);
  else if (format === 'extended') {
    print(session, `Key: ${key}`, `Created-Index: ${createdIndex}`, `Modified-Index: ${modifiedIndex}`);
    if (prevNode) print(session, previous);
    print(session, `TTL: ${ttl}`, `Index: ${index}`);
    if (action !== 'delete') print(session, '', value);
  } else if (format === 'json') {
    print(
      session,
      forGo(JSON.stringify({ action, node: jsonOf(node), prevNode: prevNode ? jsonOf(prevNode) : null })),
    );
  } else session.io.stderr(`Unsupported output format: ${format}\n`);
}

function jsonOf(node: V2Node): object {
  const { key = '', dir, value = '', nodes, createdIndex = 0, modifiedIndex = 0, expiration, ttl } = node;
  return { key, dir, value, nodes: nodes?.map(jsonOf) ?? null, createdIndex, modifiedIndex, expiration, ttl };
}
