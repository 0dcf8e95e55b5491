/**
 * A radix sort of times. With a comparison function, half a million leases take a second, in which a new
 * leader is replaced by the next.
 */

const TIME_BYTES = 8;

/** The positions of `times`, from that of the earliest to that of the latest. Equal ones keep their order. */
export function ascendingOrder(times: Float64Array): Uint32Array {
  const keys = sortKeys(times);
  let order = new Uint32Array(times.length);
  let spare = new Uint32Array(times.length);
  for (let at = 0; at < order.length; at++) order[at] = at;
  for (let byte = TIME_BYTES - 1; byte >= 0; byte--) {
    sortByByte(keys, byte, order, spare);
    [order, spare] = [spare, order];
  }
  return order;
}

/** Eight bytes for each time, which compare as the times do. */
function sortKeys(times: Float64Array): Uint8Array {
  const keys = new DataView(new ArrayBuffer(times.byteLength));
  for (let at = 0; at < times.length; at++) {
    const start = at * TIME_BYTES;
    // With the sign bit set, the other bits rise with the magnitude. A negative time needs the opposite.
    keys.setFloat64(start, -Math.abs(times[at]!));
    if (times[at]! < 0) keys.setBigInt64(start, ~keys.getBigInt64(start));
  }
  return new Uint8Array(keys.buffer);
}

/** A stable counting sort of the positions in `from`, into `to`. */
function sortByByte(keys: Uint8Array, byte: number, from: Uint32Array, to: Uint32Array): void {
  const places = new Uint32Array(257);
  for (let at = byte; at < keys.length; at += TIME_BYTES) places[keys[at]! + 1]!++;
  for (let value = 1; value < 256; value++) places[value]! += places[value - 1]!;
  for (let at = 0; at < from.length; at++) to[places[keys[from[at]! * TIME_BYTES + byte]!]!++] = from[at]!;
}
