/** Implements `Store.annotationFrom`. */
import { copyBytes } from '../bytes.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { RevisionAnnotation } from '../types.ts';
import type { ReadView } from './view.ts';

const header = new RecordHeader();

export function annotationFrom(view: ReadView, from: number): RevisionAnnotation | null {
  let found: RevisionAnnotation | null = null;
  view.records.walk(
    Math.max(from, view.compactRevision),
    0,
    view.revision,
    (revision, _sub, { bytes, start }) => {
      readRecordHeader(bytes, start, header);
      found = { revision, annotation: copyBytes(bytes.subarray(header.annotationStart, header.eventStart)) };
      return false;
    },
    false,
  );
  return found;
}
