/**
 * A head entry summarises a key's newest record. It answers keys-only reads and compares without reading the
 * record, and holds what is needed to link the next one.
 *
 *   flags    1 byte, which says which of the optional fields follow
 *   varints  main, [sub], [create, version], [depth], [lease], [main - jump main, [jump sub]]
 *
 * Merges rewrite every entry a few times, so fields that have their usual value are left out.
 */
import { readVarint, readVarint64, varintEnd, writeVarint, writeVarint64 } from './varint.ts';

export interface HeadEntry {
  main: number;
  sub: number;
  /** For a tombstone, that of the key which it deleted, or 0 if that is not known. */
  createRevision: number;
  version: number;
  lease: bigint;
  tombstone: boolean;
  /** The key was deleted and created again, so records before `createRevision` may exist. */
  recreated: boolean;
  /** See `jump-pointers.ts`. Main 0: none. */
  depth: number;
  jumpMain: number;
  jumpSub: number;
}

const LEASE = 1;
const JUMP = 2;
const RECREATED = 4;
const TOMBSTONE = 8;
const SUB = 16;
/** The key was created before this record, at a known revision. */
const UPDATED = 32;
/** The depth is not `version - 1`. */
const DEPTH = 64;
const JUMP_SUB = 128;
/** Flags, and at most 8 + 5 + 8 + 8 + 5 + 10 + 8 + 5 bytes of numbers. */
export const MAX_HEAD_ENTRY_BYTES = 58;

/** @returns the offset after the entry */
export function writeHeadEntry(target: Uint8Array, offset: number, entry: HeadEntry): number {
  let flags = 0;
  if (entry.lease !== 0n) flags |= LEASE;
  if (entry.jumpMain !== 0) flags |= JUMP;
  if (entry.recreated) flags |= RECREATED;
  if (entry.tombstone) flags |= TOMBSTONE;
  if (entry.sub !== 0) flags |= SUB;
  if (entry.tombstone ? entry.createRevision !== 0 : entry.version > 1) flags |= UPDATED;
  if (entry.depth !== entry.version - 1) flags |= DEPTH;
  if (entry.jumpSub !== 0) flags |= JUMP_SUB;
  target[offset] = flags;
  let at = writeVarint(target, offset + 1, entry.main);
  if (flags & SUB) at = writeVarint(target, at, entry.sub);
  if (flags & UPDATED) at = writeVarint(target, writeVarint(target, at, entry.createRevision), entry.version);
  if (flags & DEPTH) at = writeVarint(target, at, entry.depth);
  if (flags & LEASE) at = writeVarint64(target, at, entry.lease);
  if (flags & JUMP) at = writeVarint(target, at, entry.main - entry.jumpMain);
  if (flags & JUMP_SUB) at = writeVarint(target, at, entry.jumpSub);
  return at;
}

export function readHeadEntry(source: Uint8Array, offset: number): HeadEntry {
  const flags = source[offset]!;
  const tombstone = (flags & TOMBSTONE) !== 0;
  const recreated = (flags & RECREATED) !== 0;
  const main = readVarint(source, offset + 1);
  const sub = flags & SUB ? readVarint(source, varintEnd) : 0;
  let createRevision = tombstone ? 0 : main;
  let version = tombstone ? 0 : 1;
  if (flags & UPDATED) {
    createRevision = readVarint(source, varintEnd);
    version = readVarint(source, varintEnd);
  }
  const depth = flags & DEPTH ? readVarint(source, varintEnd) : version - 1;
  const lease = flags & LEASE ? readVarint64(source, varintEnd) : 0n;
  const jumpMain = flags & JUMP ? main - readVarint(source, varintEnd) : 0;
  const jumpSub = flags & JUMP_SUB ? readVarint(source, varintEnd) : 0;
  return { main, sub, createRevision, version, lease, tombstone, recreated, depth, jumpMain, jumpSub };
}
