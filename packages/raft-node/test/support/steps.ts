/** Short steps for the tests that use one register of a `World`. */
import type { World } from './world.ts';

export const swap = (value: number) => ({ key: 0, value });
export const valuesOf = (world: World, id: bigint) => world.machines.get(id)!.values[0];
export const range = (from: number, count: number) => Array.from({ length: count }, (_, at) => from + at);

export async function fill(world: World, id: bigint, values: number[]) {
  for (const value of values) await world.settle(world.node(id).propose(swap(value)));
}
