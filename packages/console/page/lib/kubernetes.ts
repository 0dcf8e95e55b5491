/** Recognises what Kubernetes stores: built-in kinds as protobuf behind `k8s\0`, and custom ones as JSON. */
import { toText } from '@quorate/client/web';
import { WireReader } from '@quorate/proto';
import { jsonObject } from './values.ts';

export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Empty for an object of the whole cluster. */
  readonly namespace: string;
}

const MAGIC = 'k8s\0';

export function kubernetesObject(value: Uint8Array): KubernetesObject | null {
  if (toText(value.subarray(0, MAGIC.length)) === MAGIC) return fromProtobuf(value.subarray(MAGIC.length));
  if (value[0] !== '{'.charCodeAt(0)) return null;
  const { apiVersion, kind, metadata } = jsonObject(toText(value)) ?? {};
  const { name, namespace = '' } = (metadata ?? {}) as Record<string, unknown>;
  const found = { apiVersion, kind, name, namespace };
  return Object.values(found).every((field) => typeof field === 'string')
    ? (found as KubernetesObject)
    : null;
}

/** The envelope is `runtime.Unknown`. Every object in it has its `ObjectMeta` as field 1. */
function fromProtobuf(envelope: Uint8Array): KubernetesObject | null {
  try {
    const type = field(envelope, 1);
    const metadata = field(field(envelope, 2), 1);
    const [apiVersion, kind] = [toText(field(type, 1)), toText(field(type, 2))];
    const [name, namespace] = [toText(field(metadata, 1)), toText(field(metadata, 3))];
    return kind === '' ? null : { apiVersion, kind, name, namespace };
  } catch {
    return null;
  }
}

/** The bytes of a message's field, which are empty if it is missing. */
function field(message: Uint8Array, number: number): Uint8Array {
  const reader = new WireReader(message);
  while (reader.position < message.length) {
    const tag = reader.tag('Kubernetes');
    if (tag === ((number << 3) | 2)) return reader.bytes();
    reader.skip(tag);
  }
  return new Uint8Array();
}
