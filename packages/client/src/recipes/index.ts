/** @quorate/client/recipes: coordination and service discovery on keys, leases and watches. */

export type { AbortOptions } from '../base/options.ts';
export { Barrier } from './barrier.ts';
export type { RecipeClient, SessionOptions, WaitOptions } from './client.ts';
export { Counter } from './counter.ts';
export { type HealthCheck, hostPort, type Instance, type Registration } from './instance.ts';
export { type CreatedKey, createKey, createSequentialKey, listSequentialKeys } from './keys.ts';
export type { InstanceFilter, Listing } from './listing.ts';
export { listPermits, type PermitStatus } from './permits.ts';
export type { AckOptions, ConsumeOptions, DelayOptions, Job } from './queue/consume.ts';
export type { QueueStats } from './queue/counts.ts';
export type { DeadLetter, DeadLetterOptions } from './queue/dead-letters.ts';
export type { JobStatus } from './queue/outcomes.ts';
export {
  type Delivery,
  type GroupStatus,
  type GroupsOptions,
  type PushManyOptions,
  type PushOptions,
  Queue,
  type QueueOptions,
  type TakeOptions,
} from './queue/queue.ts';
export { QUEUES_PREFIX } from './queue/run-step.ts';
export { listRateLimiters, type RateLimiterStatus } from './rate-limit/rate-limiter.ts';
export { listSchedules, readSchedule, type ScheduleStatus } from './schedule/progress.ts';
export { SERVICES_PREFIX } from './service-records.ts';
export { ServiceRegistry } from './services.ts';
export { listShards, type ShardsStatus } from './shards/layout.ts';
