/** The names of recipes. Each has a folder of keys under its recipe's prefix. */
import { localError } from '../base/errors.ts';
import { between, keyAfter, prefix } from '../base/range.ts';
import type { KeyValue } from '../base/response.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/** Has no slash, so that the keys of one name never lie inside the range of another. */
const NAME = /^\w[\w.-]{0,127}$/;
const NAME_RULE = 'a name has 1 to 128 letters, digits or "_", with "." and "-" allowed inside';

/**  @throws ClientError INVALID_ARGUMENT */
export function checkName(name: string): string {
  if (typeof name === 'string' && NAME.test(name)) return name;
  throw localError('INVALID_ARGUMENT', NAME_RULE);
}

/** The names that have a folder under `root`. It reads one key of each. */
export async function* namesUnder({ kv }: Keyspace, root: string): AsyncGenerator<string, void, void> {
  const { end } = prefix(root);
  for (let from: Uint8Array | string = root; ;) {
    const first: KeyValue | undefined = (await kv.range(between(from, end), { limit: 1, keysOnly: true }))
      .kvs[0];
    if (first === undefined) return;
    const [name = '', rest]: string[] = first.name.slice(root.length).split('/', 2);
    const isFolder: boolean = rest !== undefined && NAME.test(name);
    if (isFolder) yield name;
    from = isFolder ? `${root}${name}0` : keyAfter(first.key);
  }
}
