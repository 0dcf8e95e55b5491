/** The contract test suite that every `Backend` implementation must pass. */
import { describe, expect, test } from 'vitest';
import type { Backend, BackendCopy } from '../src/backend/backend.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');
const text = (value: Uint8Array | undefined): string | undefined =>
  value === undefined ? undefined : Buffer.from(value).toString('latin1');

/** @param create makes an empty backend; `reopen` opens its data again as a new process would */
export function backendContract(
  name: string,
  create: () => { backend: Backend; reopen: () => Backend; destroy: () => void },
): void {
  const using = (work: (backend: Backend, reopen: () => Backend) => void | Promise<void>) => async () => {
    const { backend, reopen, destroy } = create();
    try {
      await work(backend, reopen);
    } finally {
      destroy();
    }
  };
  const fill = (backend: Backend, keys: readonly string[]): void => {
    const writer = backend.openWriter();
    writer.write((tx) => {
      for (const key of keys) tx.put('runs', bytes(key), bytes(`=${key}`));
    });
    writer.close();
  };
  const all = (backend: Backend, low = '', high: string | null = null, reverse = false): string[] => {
    const reader = backend.openReader();
    const seen: string[] = [];
    const range = { low: bytes(low), high: high === null ? null : bytes(high), reverse };
    reader.scan('runs', range, (key, value) => {
      expect(text(value)).toBe(`=${text(key)}`);
      seen.push(text(key)!);
      return true;
    });
    reader.close();
    return seen;
  };

  describe(`backend contract: ${name}`, () => {
    test(
      'keys are ordered as unsigned bytes, in both directions',
      using((backend) => {
        fill(backend, ['b', '\xff', 'a\0', 'a', '\0', 'ab', '\x7f', '\x80']);
        const sorted = ['\0', 'a', 'a\0', 'ab', 'b', '\x7f', '\x80', '\xff'];
        expect(all(backend)).toEqual(sorted);
        expect(all(backend, '', null, true)).toEqual(sorted.slice().reverse());
      }),
    );

    test(
      'ranges are half-open; an empty one is empty; reverse goes from high to low',
      using((backend) => {
        fill(backend, ['a', 'b', 'c', 'd']);
        expect(all(backend, 'b', 'd')).toEqual(['b', 'c']);
        expect(all(backend, 'b', 'd', true)).toEqual(['c', 'b']);
        expect(all(backend, 'bb', 'cc', true)).toEqual(['c']);
        expect(all(backend, 'c', 'c')).toEqual([]);
        expect(all(backend, 'd', 'a')).toEqual([]);
      }),
    );

    test(
      'a scan of the log sees the changes of its own transaction',
      using((backend) => {
        const writer = backend.openWriter();
        const sizes: number[] = [];
        writer.write((tx) => {
          tx.append('log', bytes('a'), bytes('1'));
          tx.append('log', bytes('b'), bytes('22'));
        });
        writer.write((tx) => {
          tx.remove('log', bytes('a'));
          tx.append('log', bytes('c'), bytes('333'));
          tx.scan('log', { low: bytes('a'), high: null }, (_key, value) => sizes.push(value.length) > 0);
        });
        writer.close();
        expect(sizes).toEqual([2, 3]);
      }),
    );

    test(
      'repacking changes no row',
      using((backend) => {
        fill(backend, ['a', 'b', 'c', 'd']);
        const writer = backend.openWriter();
        writer.write((tx) =>
          tx.repack('runs', {
            count: 2,
            key: (row) => bytes('bc'[row]!),
            value: (row) => bytes(`=${'bc'[row]}`),
            bytes: () => 3,
          }),
        );
        expect(all(backend)).toEqual(['a', 'b', 'c', 'd']);
        writer.close();
      }),
    );

    test(
      'whatever snapshot a reader is at, everything it is asked in one turn is as of that one',
      using(async (backend) => {
        const reader = backend.openReader();
        const writer = backend.openWriter();
        const range = { low: bytes(''), high: null };
        for (let round = 1; round < 30; round++) {
          writer.write((tx) => {
            tx.put('runs', bytes(`key ${round}`), bytes('x'));
            tx.put('state', bytes('keys'), Uint8Array.of(round));
          });
          // A reader may move to a newer snapshot between turns.
          await new Promise((resolve) => setTimeout(resolve, round % 4));
          const noted = (): number => reader.get('state', bytes('keys'))?.[0] ?? 0;
          const scanned = (): number => {
            let count = 0;
            reader.scan('runs', range, () => ++count > 0);
            return count;
          };
          // Vary which read comes first.
          const inOrder = [noted, scanned].map((_, at, all) => all[(at + round) % all.length]!);
          const found = inOrder.map((read) => read());
          expect(new Set(found).size).toBe(1);
          expect(reader.get('runs', bytes(`key ${found[0]! + 1}`))).toBeUndefined();
        }
        writer.close();
        reader.close();
      }),
    );

    test(
      'a scan gives values of any size whole',
      using((backend) => {
        const writer = backend.openWriter();
        const key = (at: number): Uint8Array => Buffer.from([at >> 8, at, 7]);
        const expected: string[] = [];
        const describe = (name: Uint8Array, value: Uint8Array): string =>
          `${name.join()} ${value.length} ${value[0]} ${value.at(-1)}`;
        writer.write((tx) => {
          // Include values larger than the binding's shared read buffer.
          for (let at = 0; at < 600; at++) {
            const size = [3, 300, 0, 40_000, 17, 70_000, 2_000_000, 1][at % 8]!;
            const value = new Uint8Array(at % 8 === 6 && at > 20 ? 9 : size).fill(at);
            tx.append('log', key(at), value);
            expected[at] = describe(key(at), value);
          }
        });
        writer.close();
        const reader = backend.openReader();
        const seen: string[] = [];
        const range = { low: key(3), high: key(500) };
        reader.scan('log', range, (name, value) => seen.push(describe(name, value)) > 0);
        expect(seen).toEqual(expected.slice(3, 500));
        reader.close();
      }),
    );

    test(
      'a scan ends where its visitor wants',
      using((backend) => {
        fill(backend, ['a', 'b', 'c']);
        const reader = backend.openReader();
        const seen: string[] = [];
        reader.scan('runs', { low: bytes(''), high: null }, (key) => seen.push(text(key)!) < 2);
        expect(seen).toEqual(['a', 'b']);
        reader.close();
      }),
    );

    test(
      'a transaction sees its own changes, and leaves nothing when it throws',
      using((backend) => {
        fill(backend, ['a']);
        const writer = backend.openWriter();
        expect(() =>
          writer.write((tx) => {
            tx.put('runs', bytes('x'), bytes('=x'));
            expect(text(tx.get('runs', bytes('x')))).toBe('=x');
            expect(tx.remove('runs', bytes('a'))).toBe(true);
            expect(tx.remove('runs', bytes('a'))).toBe(false);
            throw new Error('no');
          }),
        ).toThrow('no');
        expect(all(backend)).toEqual(['a']);
        writer.close();
      }),
    );

    test(
      'append wants a greater key',
      using((backend) => {
        const writer = backend.openWriter();
        writer.write((tx) => {
          tx.append('log', bytes('a'), bytes('1'));
          tx.append('log', bytes('b'), bytes('2'));
        });
        expect(() => writer.write((tx) => tx.append('log', bytes('b'), bytes('3')))).toThrow();
        const reader = backend.openReader();
        expect(text(reader.get('log', bytes('b')))).toBe('2');
        reader.close();
        writer.close();
      }),
    );

    test(
      'a reader sees what was committed before its refresh, and values of any size',
      using((backend) => {
        const reader = backend.openReader();
        expect(reader.get('runs', bytes('a'))).toBeUndefined();
        const large = 'v'.repeat(300_000);
        const writer = backend.openWriter();
        writer.write((tx) => {
          tx.put('runs', bytes('a'), bytes(large));
          tx.put('runs', bytes('empty'), bytes(''));
        });
        reader.refresh();
        expect(text(reader.get('runs', bytes('a')))).toBe(large);
        expect(text(reader.get('runs', bytes('empty')))).toBe('');
        const sizes: number[] = [];
        reader.scan('runs', { low: bytes(''), high: null }, (_key, value) => sizes.push(value.length) > 0);
        expect(sizes).toEqual([300_000, 0]);
        reader.close();
        writer.close();
      }),
    );

    test(
      'keys of 1,978 bytes fit, the empty key and longer ones do not',
      using((backend) => {
        const writer = backend.openWriter();
        writer.write((tx) => tx.put('runs', new Uint8Array(1978).fill(7), bytes('x')));
        expect(() => writer.write((tx) => tx.put('runs', new Uint8Array(0), bytes('x')))).toThrow();
        expect(() => writer.write((tx) => tx.put('runs', new Uint8Array(1979), bytes('x')))).toThrow();
        const reader = backend.openReader();
        expect(text(reader.get('runs', new Uint8Array(1978).fill(7)))).toBe('x');
        reader.close();
        writer.close();
      }),
    );

    test(
      'what was written is there after a restart',
      using((backend, reopen) => {
        fill(backend, ['a', 'b']);
        expect(all(reopen())).toEqual(['a', 'b']);
      }),
    );

    test(
      'a copy is brought up to date, adopted, and then is the database; the old reader goes on until closed',
      using(async (backend, reopen) => {
        fill(backend, ['a', 'b']);
        const old = backend.openReader();
        expect(text(old.get('runs', bytes('a')))).toBe('=a');
        const copy = await new Promise<BackendCopy>((resolve, reject) =>
          backend.copyCompact(
            () => {},
            (error, made) => (error === null ? resolve(made!) : reject(error)),
          ),
        );
        const writer = copy.openWriter();
        writer.write((tx) => {
          tx.remove('runs', bytes('a'));
          tx.put('runs', bytes('c'), bytes('=c'));
        });
        writer.close();
        const places: string[] = [];
        const next = copy.adopt((step) => places.push(step));
        expect(places).toEqual(['beforeRename', 'beforeDirectorySync', 'afterDirectorySync']);
        expect(text(old.get('runs', bytes('a')))).toBe('=a');
        old.close();
        expect(all(next)).toEqual(['b', 'c']);
        expect(all(reopen())).toEqual(['b', 'c']);
      }),
    );
  });
}
