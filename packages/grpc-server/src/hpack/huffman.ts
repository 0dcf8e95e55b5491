/**
 * The Huffman code of RFC 7541 Appendix B.
 *
 * The code is canonical: sorted by length and then by symbol, each code is the previous one plus one, shifted
 * left where the length grows. So the lengths alone determine it, and they are all that is written here.
 *
 * Decoding walks the code's tree four bits at a time through one flat table. Each of the tree's 256 inner
 * nodes is a state; `steps[state * 16 + nibble]` packs what follows:
 *
 *     bits 0-7   next state
 *     bits 8-15  symbol completed on the way (no code is shorter than 5 bits: at most one for each nibble)
 *     bit 16     there is such a symbol
 *     bit 17     the walk has met EOS or left the tree: an error
 */
import { HpackError } from './header-field.ts';

/** Code length of each symbol 0-255 and of EOS (256), one base-36 digit each; rows of 64. */
const lengthDigits = [
  'dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6ca',
  'd67777777777777777777777878djde6f56565666577666567655677777fbeds',
  'kmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn',
  'qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq',
  'u',
].join('');
const EOS = 256;

const codeLengths = Uint8Array.from(lengthDigits, (digit) => Number.parseInt(digit, 36));
const codes = canonicalCodes(codeLengths);

function canonicalCodes(lengths: Uint8Array): Uint32Array {
  const order = [...lengths.keys()].sort((a, b) => lengths[a]! - lengths[b]! || a - b);
  const assigned = new Uint32Array(lengths.length);
  let code = 0;
  let length = 0;
  for (const symbol of order) {
    code *= 2 ** (lengths[symbol]! - length);
    length = lengths[symbol]!;
    assigned[symbol] = code++;
  }
  return assigned;
}

const HAS_SYMBOL = 1 << 16;
const FAILED = 1 << 17;

/** Inner nodes as `children[node * 2 + bit]`: another inner node, or -1 - symbol. Node 0 is the root. */
function buildTree(): Int16Array {
  const children = new Int16Array(2 * 256);
  let nodeCount = 1;
  for (let symbol = 0; symbol <= EOS; symbol++) {
    let node = 0;
    for (let bit = codeLengths[symbol]! - 1; bit >= 0; bit--) {
      const slot = node * 2 + ((codes[symbol]! >>> bit) & 1);
      if (bit === 0) children[slot] = -1 - symbol;
      else {
        if (children[slot] === 0) children[slot] = nodeCount++;
        node = children[slot]!;
      }
    }
  }
  return children;
}

/** What four bits do in a state: the next state, and a symbol if they complete one. */
function stepOf(children: Int16Array, state: number, nibble: number): number {
  let node = state;
  let step = 0;
  for (let bit = 3; bit >= 0; bit--) {
    const next = children[node * 2 + ((nibble >>> bit) & 1)]!;
    if (next >= 0) {
      node = next;
      continue;
    }
    const symbol = -1 - next;
    // RFC 7541 §5.2: "A Huffman-encoded string literal containing the EOS symbol MUST be treated as a
    // decoding error."
    step |= symbol === EOS ? FAILED : HAS_SYMBOL | (symbol << 8);
    node = 0;
  }
  return step | node;
}

/** Whether a string may end in each state: the padding must be at most seven bits, all ones. */
function endStates(children: Int16Array): Uint8Array {
  const mayEnd = new Uint8Array(256);
  for (let node = 0, ones = 0; ones <= 7; ones++) {
    mayEnd[node] = 1;
    node = children[node * 2 + 1]!;
  }
  return mayEnd;
}

const tree = buildTree();
// A long loop outside any function would make V8 compile the whole top level of a bundle.
const steps = new Uint32Array(256 * 16).map((_, at) => stepOf(tree, at >>> 4, at & 15));
const mayEnd = endStates(tree);

/** Longest text that `byteCount` encoded bytes can hold: no code is shorter than five bits. */
export function huffmanBound(byteCount: number): number {
  return Math.floor((byteCount * 8) / 5);
}

/**
 * Decodes `[start, end)` of `bytes` into `out`.
 * @param out at least `huffmanBound(end - start)` bytes
 * @returns how many bytes were written
 */
export function huffmanDecode(bytes: Uint8Array, start: number, end: number, out: Uint8Array): number {
  let state = 0;
  let length = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    const high = steps[(state << 4) | (byte >>> 4)]!;
    if ((high & HAS_SYMBOL) !== 0) out[length++] = (high >>> 8) & 0xff;
    const low = steps[((high & 0xff) << 4) | (byte & 15)]!;
    if ((low & HAS_SYMBOL) !== 0) out[length++] = (low >>> 8) & 0xff;
    if (((high | low) & FAILED) !== 0) throw new HpackError('the EOS symbol occurs in a string');
    state = low & 0xff;
  }
  // RFC 7541 §5.2: "A padding strictly longer than 7 bits MUST be treated as a decoding error. A padding not
  // corresponding to the most significant bits of the code for the EOS symbol MUST be treated as a decoding
  // error."
  if (mayEnd[state] === 0) throw new HpackError('a string ends in wrong padding');
  return length;
}

/** Bytes that `text` (one byte per character) takes when encoded. */
export function huffmanLength(text: string): number {
  let bits = 0;
  for (let at = 0; at < text.length; at++) bits += codeLengths[text.charCodeAt(at) & 0xff]!;
  return (bits + 7) >>> 3;
}

/** Encodes latin1 `text` into `out` at `offset`. Returns the offset after it. */
export function huffmanEncode(text: string, out: Uint8Array, offset: number): number {
  let at = offset;
  // Unwritten bits, right-aligned, and fewer than eight.
  let pending = 0;
  let pendingBits = 0;
  for (let index = 0; index < text.length; index++) {
    const symbol = text.charCodeAt(index) & 0xff;
    const code = codes[symbol]!;
    let codeBits = codeLengths[symbol]!;
    while (pendingBits + codeBits >= 8) {
      codeBits -= 8 - pendingBits;
      out[at++] = ((pending << (8 - pendingBits)) | (code >>> codeBits)) & 0xff;
      pending = pendingBits = 0;
    }
    pending = (pending << codeBits) | (code & ((1 << codeBits) - 1));
    pendingBits += codeBits;
  }
  // RFC 7541 §5.2: "the most significant bits of the code for the EOS (end-of-string) symbol [are] used" as
  // padding.
  if (pendingBits > 0) out[at++] = (pending << (8 - pendingBits)) | (0xff >>> pendingBits);
  return at;
}
