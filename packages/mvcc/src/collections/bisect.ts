/** The last index below `count` for which `holds` is true, or else 0, which is not tested. */
export function lastIndexWhere(count: number, holds: (index: number) => boolean): number {
  let low = 0;
  for (let high = count; low + 1 < high;) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle;
    else high = middle;
  }
  return low;
}
