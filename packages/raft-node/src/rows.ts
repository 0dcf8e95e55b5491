/** A snapshot of rows, as JSON Lines. Only the byte 0x0A ends a row, and JSON never contains it unescaped. */

/** Rows are joined into chunks of about this many characters, since each chunk costs a promise. */
const CHUNK_LENGTH = 64 * 1024;

/**
 * Turns rows into the content of a snapshot. It reads them only as the node asks for more.
 * @param rows JSON values. One that would not come back as it was, such as a `Map`, fails the snapshot.
 */
export async function* encodeRows(
  rows: Iterable<unknown> | AsyncIterable<unknown>,
): AsyncGenerator<Uint8Array> {
  let text = '';
  const add = (row: unknown): boolean => {
    text += `${JSON.stringify(row)}\n`;
    checkJson(row);
    return text.length >= CHUNK_LENGTH;
  };
  const take = (): Buffer => {
    const chunk = Buffer.from(text);
    text = '';
    return chunk;
  };
  if (Symbol.asyncIterator in rows) {
    for await (const row of rows) if (add(row)) yield take();
  } else {
    for (const row of rows) if (add(row)) yield take();
  }
  yield take();
}

/** Gives back the rows of `encodeRows`, from the stream that `restore` gets. */
export async function* decodeRows<Row>(content: AsyncIterable<Uint8Array>): AsyncGenerator<Row> {
  let unfinished: Uint8Array[] = [];
  for await (const chunk of content) {
    const end = chunk.lastIndexOf(0x0a);
    if (end >= 0) {
      const lines = Buffer.concat([...unfinished, chunk.subarray(0, end)]).toString();
      unfinished = [];
      for (const line of lines.split('\n')) yield JSON.parse(line) as Row;
    }
    unfinished.push(chunk.subarray(end + 1));
  }
  if (unfinished.some((part) => part.length > 0)) throw new Error('the snapshot ends within a row');
}

/** A node that restored a changed row would differ from the others. */
function checkJson(value: unknown): void {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return;
  if (Number.isFinite(value)) return;
  const prototype: unknown = typeof value === 'object' ? Object.getPrototypeOf(value) : undefined;
  if (Array.isArray(value)) {
    for (const item of value) checkJson(item);
  } else if (prototype === Object.prototype || prototype === null) {
    // A field that is left out reads as undefined too.
    for (const field of Object.values(value as object)) if (field !== undefined) checkJson(field);
  } else {
    const kind = value instanceof Object ? `a ${value.constructor.name}` : String(value);
    throw new TypeError(`a row must be plain JSON, but one has ${kind}`);
  }
}
