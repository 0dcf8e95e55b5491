/**
 * Plants two faults in a server that runs from source with `--import`. Its writes and current reads stay
 * linearizable, so the validator can only see them if it has the persisted requests.
 */
import { MvccStore, type PageOptions } from '@quorate/mvcc';

const store = MvccStore.prototype;
const { readEvents, range, rangePage } = store;

// A watch that catches up misses every fifth revision.
store.readEventsOf = () => null;
store.readEvents = function (...given) {
  const { batches, next } = readEvents.apply(this, given);
  return { batches: batches.filter(({ revision }) => revision % 5 !== 0), next };
};

// A read of the past sees the oldest one that is kept.
function atOldest<Options extends PageOptions>(on: MvccStore, options: Options): Options {
  const oldest = Math.max(on.compactRevision, 1);
  // A stream of the present reads its later chunks at a given revision too, from just after the last key.
  const isLaterChunk = options.key.at(-1) === 0;
  const isPast = options.revision >= oldest && options.revision < on.revision;
  return isPast && !isLaterChunk ? { ...options, revision: oldest } : options;
}
store.range = function (options, ...rest) {
  range.call(this, atOldest(this, options), ...rest);
};
store.rangePage = function (options, ...rest) {
  rangePage.call(this, atOldest(this, options), ...rest);
};
