/**
 * The keys of a queue, below `/quorate/queues/NAME/`:
 *
 *     sequence         written once per push; the revision of that write is the item's id
 *     items/ID         the value of an item that is ready or delivered
 *     claims/ID        exists while the item is delivered, attached to the lease of that take
 *     attempts/ID      its version counts the deliveries
 *     cursor           the id that was claimed last; it only shortens the search for the next
 *     delayed/TIME-ID  the value of an item that is not due before that time, in ms since 1970
 *     dead/ID          the value of a dead letter
 *     reasons/ID       why and when it became one, as JSON
 *     waiters/PLACE    one per waiting consumer; see `../line.ts`
 *
 * An item's value is under exactly one of `items/`, `delayed/` and `dead/`, and moves in one transaction. A
 * delivery does not move it, so redelivery is just the expiry of a claim. `procedures.ts` has the procedure
 * that writes the claims.
 */
import { Name } from '../schemas.ts';
import { validate } from '../validation.ts';

/** Each queue has a folder of keys below this prefix. */
export const QUEUES_PREFIX = '/quorate/queues/';

type Folder = 'items' | 'claims' | 'attempts' | 'delayed' | 'dead' | 'reasons' | 'waiters';

/** Ids and times have one length, so that their keys sort as the numbers do. */
export function padded(number: number): string {
  return String(number).padStart(16, '0');
}

export class QueueKeys {
  readonly root: string;

  constructor(name: string) {
    this.root = `${QUEUES_PREFIX}${validate(Name, name)}/`;
  }

  /** Without a name, the prefix of the folder. */
  of(folder: Folder, name = ''): string {
    return `${this.root}${folder}/${name}`;
  }
}
