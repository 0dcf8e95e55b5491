import { EMPTY } from '../bytes.ts';
import { viewOf } from '../format/xxh32.ts';
import type { StoredFrame } from './backend.ts';

const NO_VIEW = viewOf(EMPTY);

/** A frame that its maker points at one stored record after another. */
export class ReusableFrame implements StoredFrame {
  bytes: Uint8Array = EMPTY;
  view = NO_VIEW;
  start = 0;
  end = 0;
  readonly owner = null;

  /** @param view saves making one */
  show(bytes: Uint8Array, start: number, end: number, view?: DataView): this {
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.view = view ?? viewOf(bytes);
    }
    this.start = start;
    this.end = end;
    return this;
  }
}
