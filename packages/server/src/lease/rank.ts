/**
 * Sorts times without a comparison function. With one, half a million leases take a second, in which a new
 * leader is replaced by the next.
 * @returns the times in ascending order, and the place of each among them; equal ones keep their order
 */
export function rank(times: Float64Array): { sorted: Float64Array; places: Uint32Array } {
  const sorted = times.toSorted();
  const places = new Uint32Array(times.length);
  const ties = new Uint32Array(times.length);
  for (let at = 0; at < times.length; at++) {
    const first = firstPlaceOf(sorted, times[at]!);
    places[at] = first + ties[first]!++;
  }
  return { sorted, places };
}

function firstPlaceOf(sorted: Float64Array, time: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < time) low = middle + 1;
    else high = middle;
  }
  return low;
}
