/** The address by which other machines most likely reach this one. */
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

/** The IPv4 address of the default route's interface. Null without one, and on systems other than Linux. */
export function defaultHost(): string | null {
  try {
    const name = defaultInterface(readFileSync('/proc/net/route', 'latin1'));
    return networkInterfaces()[name ?? '']?.find(({ family }) => family === 'IPv4')?.address ?? null;
  } catch {
    return null;
  }
}

/** @param routes the kernel's table, in which the default route with the lowest metric comes first */
export function defaultInterface(routes: string): string | null {
  // Interface, destination, five other columns, mask.
  return /^(\S+)\s+0{8}(?:\s+\S+){5}\s+0{8}\s/m.exec(routes)?.[1] ?? null;
}
