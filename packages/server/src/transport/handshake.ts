/**
 * The peer handshake. Every stream and call identifies its caller in metadata, which is checked first.
 *
 *     quorate-protocol      version of this protocol; must be equal on both sides
 *     quorate-cluster-id    hexadecimal, like the member ids
 *     quorate-from          the caller
 *     quorate-to            the intended receiver
 *     quorate-version       the caller's server version
 *     quorate-min-version   the oldest server version that the caller works with
 *     quorate-feature-level the level of the caller's release; 0 if it is missing
 *     quorate-incarnation   optional: tells the caller's process from others with its id (`process.ts`)
 *     quorate-folder        streams only, optional: the state and the lineage of the caller's data folder
 *     quorate-challenge     streams only, optional: asks for an exchange of proofs (`gatekeeper.ts`)
 *     quorate-ticket        calls and dial-backs only, optional: refers to such an exchange (`challenge.ts`)
 *     quorate-channel       message streams only: `control`, `log` or `probe`
 *     quorate-peer-urls     message streams only, optional: where to reach the caller (see `peer-network.ts`)
 *     quorate-dials-back    control streams only, optional: `1` if the caller takes `dialBack` frames
 *
 * The feature levels decide whether two releases work together. Only the previous release reads the two
 * server versions, and refuses a caller without them.
 */
import type { Metadata as RequestMetadata } from '@quorate/grpc-server';
import { parseUrl } from '../config/urls.ts';
import { FEATURE_LEVEL, whyTooOld } from '../membership/features.ts';
import { formatId } from '../membership/ids.ts';
import type { RefusalCode } from './errors.ts';
import { type Frame, FrameKind, jsonFrame } from './frames.ts';
import type { Claim } from './owner.ts';
import { decodeProcess, encodeFolder, type Process } from './process.ts';

export const PROTOCOL = '1';
const MIN_SERVER_VERSION = '3.6.0';

export const LEVEL_FIELD = 'quorate-feature-level';
export const CHALLENGE_FIELD = 'quorate-challenge';
export const FOLDER_FIELD = 'quorate-folder';
export const TICKET_FIELD = 'quorate-ticket';

/** Limits on `quorate-peer-urls`, for both sending and receiving. */
const MAX_ADVERTISED_URLS = 8;
const MAX_ADVERTISED_URL_LENGTH = 256;

export const Path = {
  messages: '/quorate.peer.v1.Peer/Messages',
  snapshot: '/quorate.peer.v1.Peer/Snapshot',
  call: '/quorate.peer.v1.Peer/Call',
  cluster: '/quorate.peer.v1.Peer/Cluster',
  /** Not gRPC: see `dial-back.ts`. */
  dialBack: '/quorate/dial-back',
} as const;

/** `control` carries votes and heartbeats, `log` carries entries. Each has its own connection. */
export type Channel = 'control' | 'log';

export interface Identity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly serverVersion: string;
  /** The level of this release (`../membership/features.ts`). A test may name another. */
  readonly featureLevel?: number | undefined;
  readonly incarnation?: string | undefined;
  /** This member's URLs in the applied member list. Default: none. */
  readonly peerUrls?: () => readonly string[];
}

export interface Caller {
  readonly from: bigint;
  readonly featureLevel: number;
  readonly process: Process;
  readonly channel: string;
  /** The URLs that the caller advertises, if any. */
  readonly peerUrls: readonly string[];
  readonly dialsBack: boolean;
}

export interface Refusal {
  readonly code: RefusalCode;
  readonly message: string;
  /** The claimed id, for logging; null if it is malformed. */
  readonly from: bigint | null;
}

/** @param allowRemote whether to accept an unknown caller that advertises its peer URLs */
export function checkHandshake(
  metadata: Pick<RequestMetadata, 'get'>,
  own: Identity,
  membership: { isKnown(id: bigint): boolean; isRemoved(id: bigint): boolean },
  allowRemote: boolean,
): Caller | Refusal {
  const text = (name: string): string => textOf(metadata, name);
  const from = parseId(text('quorate-from'));
  const to = parseId(text('quorate-to'));
  const clusterId = parseId(text('quorate-cluster-id'));
  const refuse = (code: RefusalCode, message: string): Refusal => ({ code, message, from });
  const protocol = text('quorate-protocol');
  if (protocol === '' || from === null || to === null || clusterId === null) {
    return refuse('PEER_HANDSHAKE', 'the caller does not say who it is');
  }
  if (protocol !== PROTOCOL) {
    return refuse(
      'PEER_VERSION',
      `peer protocol ${protocol.slice(0, 32)} is not spoken here, ${PROTOCOL} is`,
    );
  }
  if (clusterId !== own.clusterId) {
    return refuse(
      'PEER_OTHER_CLUSTER',
      `cluster ID mismatch: this is ${formatId(own.clusterId)}, the caller's is ${formatId(clusterId)}`,
    );
  }
  if (to !== own.memberId) {
    return refuse('PEER_OTHER_MEMBER', `this is member ${formatId(own.memberId)}, not ${formatId(to)}`);
  }
  if (membership.isRemoved(from)) return removedRefusal(from);
  const peerUrls = allowRemote ? readUrls(text('quorate-peer-urls')) : [];
  if (peerUrls === null) return refuse('PEER_HANDSHAKE', 'the peer URLs of the caller cannot be read');
  if (from === own.memberId || (!membership.isKnown(from) && peerUrls.length === 0)) {
    return refuse('PEER_UNKNOWN', `${formatId(from)} is not known as a member of this cluster`);
  }
  const process = decodeProcess(text('quorate-incarnation'), text(FOLDER_FIELD));
  if (process === null) return refuse('PEER_HANDSHAKE', 'the incarnation of the caller cannot be read');
  const dialsBack = text('quorate-dials-back') === '1';
  const featureLevel = parseLevel(metadata.get(LEVEL_FIELD));
  return { from, featureLevel, process, channel: text('quorate-channel'), peerUrls, dialsBack };
}

export function parseLevel(text: unknown): number {
  return typeof text === 'string' && /^\d{1,6}$/.test(text) ? Number(text) : 0;
}

export function checkLevel(from: bigint | null, releaseLevel: number, clusterLevel: number): Refusal | null {
  const message = whyTooOld(releaseLevel, clusterLevel);
  return message === null ? null : { code: 'PEER_VERSION', message, from };
}

/** What a caller says of itself and of this address, whatever its cluster. Null if that is malformed. */
export function claimOf(metadata: Pick<RequestMetadata, 'get'>): Claim | null {
  const clusterId = parseId(textOf(metadata, 'quorate-cluster-id'));
  const to = parseId(textOf(metadata, 'quorate-to'));
  const peerUrls = readUrls(textOf(metadata, 'quorate-peer-urls'));
  return clusterId === null || to === null || peerUrls === null ? null : { clusterId, to, peerUrls };
}

function textOf(metadata: Pick<RequestMetadata, 'get'>, name: string): string {
  const value = metadata.get(name);
  return typeof value === 'string' ? value : '';
}

/** The metadata that a caller sends. `channel` is given for message streams only. */
export function handshakeMetadata(
  own: Identity,
  to: bigint,
  channel?: Channel | 'probe',
  dialsBack = false,
): Map<string, string> {
  const metadata = new Map<string, string>();
  metadata.set('quorate-protocol', PROTOCOL);
  metadata.set('quorate-cluster-id', formatId(own.clusterId));
  metadata.set('quorate-from', formatId(own.memberId));
  metadata.set('quorate-to', formatId(to));
  metadata.set('quorate-version', own.serverVersion);
  metadata.set('quorate-min-version', MIN_SERVER_VERSION);
  metadata.set(LEVEL_FIELD, `${own.featureLevel ?? FEATURE_LEVEL}`);
  if (own.incarnation !== undefined) metadata.set('quorate-incarnation', own.incarnation);
  if (channel !== undefined) {
    metadata.set('quorate-channel', channel);
    const urls = (own.peerUrls?.() ?? []).filter(isAdvertisable).slice(0, MAX_ADVERTISED_URLS);
    if (urls.length > 0) metadata.set('quorate-peer-urls', urls.join(','));
    if (dialsBack) metadata.set('quorate-dials-back', '1');
  }
  return metadata;
}

export function welcomeFrame(own: Identity, process: Process | undefined): Frame {
  return jsonFrame(FrameKind.welcome, {
    memberId: formatId(own.memberId),
    featureLevel: `${own.featureLevel ?? FEATURE_LEVEL}`,
    incarnation: own.incarnation,
    folder: process && encodeFolder(process),
  });
}

/**
 * Includes this member's ids, so that the caller can ignore a PEER_REMOVED or PEER_COPY from the wrong
 * server.
 */
export function refusalFrame(own: Identity, { code, message }: Refusal): Frame {
  return jsonFrame(FrameKind.refusal, {
    code,
    message,
    clusterId: formatId(own.clusterId),
    memberId: formatId(own.memberId),
  });
}

export function removedRefusal(from: bigint): Refusal {
  const message = `member ${formatId(from)} has been removed from the cluster`;
  return { code: 'PEER_REMOVED', message, from };
}

export function isRefusal(result: Caller | Refusal): result is Refusal {
  return 'code' in result;
}

function readUrls(text: string): readonly string[] | null {
  if (text === '') return [];
  const urls = text.split(',', MAX_ADVERTISED_URLS + 1);
  return urls.length <= MAX_ADVERTISED_URLS && urls.every(isAdvertisable) ? urls : null;
}

/** Whether `url` is valid and fits in a comma-separated metadata value of visible ASCII. */
function isAdvertisable(url: string): boolean {
  if (url.length > MAX_ADVERTISED_URL_LENGTH || !/^[!-+\--~]+$/.test(url)) return false;
  try {
    parseUrl(url);
    return true;
  } catch {
    return false;
  }
}

/** Hexadecimal of at most 64 bits. */
export function parseId(text: string): bigint | null {
  return /^[0-9a-f]{1,16}$/.test(text) ? BigInt(`0x${text}`) : null;
}
