/** @quorate/client/recipes: coordination and service discovery on keys, leases and watches. */

export type { AbortOptions } from '../options.ts';
export { Barrier } from './barrier.ts';
export type { RecipeClient, SessionOptions, WaitOptions } from './client.ts';
export { Counter } from './counter.ts';
export { type HealthCheck, hostPort, type Instance, type Registration } from './instance.ts';
export { type CreatedKey, createKey, createSequentialKey, listSequentialKeys } from './keys.ts';
export type { InstanceFilter, Listing } from './listing.ts';
export { type Delivery, QUEUES_PREFIX, Queue, type TakeOptions } from './queue.ts';
export { ServiceRegistry } from './services.ts';
