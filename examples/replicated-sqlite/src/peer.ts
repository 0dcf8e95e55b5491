import type { Peer } from '@quorate/raft-node';

/** Reads `ID=HOST:PORT`. */
export function parsePeer(word: string): Peer {
  const [id = '', address = ''] = word.trim().split('=');
  return { id: BigInt(id), address };
}
