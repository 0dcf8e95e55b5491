/** The age format (age-encryption.org/v1). Loaded only where a backup is encrypted. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Decrypter, Encrypter } from 'age-encryption';

export { generateX25519Identity as newIdentity, identityToRecipient } from 'age-encryption';

/** The cipher runs on this thread, so a large file passes through it in pieces, one for each turn. */
const PIECE_BYTES = 128 * 1024;

/** @throws if a recipient is malformed */
export function encrypterFor(recipients: readonly string[]): (bytes: Uint8Array) => Promise<Buffer> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return async (bytes) => Buffer.concat(await Array.fromAsync(await encrypter.encrypt(inPieces(bytes))));
}

/** @throws if an identity is malformed */
export function decrypterFor(identities: readonly string[]): (bytes: Uint8Array) => Promise<Buffer> {
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  return async (bytes) => Buffer.concat(await Array.fromAsync(await decrypter.decrypt(inPieces(bytes))));
}

function inPieces(bytes: Uint8Array): ReadableStream<Uint8Array> {
  let at = 0;
  return new ReadableStream({
    async pull(controller) {
      if (at > 0) await nextTurn();
      controller.enqueue(bytes.subarray(at, at + PIECE_BYTES));
      at += PIECE_BYTES;
      if (at >= bytes.length) controller.close();
    },
  });
}
