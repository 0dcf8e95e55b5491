import { transformSync } from 'rolldown/utils';
import { expect, test } from 'vitest';
import { lowerPrivateMembers } from '../build/private-members.ts';

const resultOf = (source: string): unknown =>
  new Function(`${transformSync('case.ts', source).code}; return result;`)();

test.each([
  [
    'fields, methods and accessors beside public ones of the same name',
    `class A {
      static #made = 0;
      readonly #size: number;
      #unset?: number;
      constructor() { this.#size = ++A.#made; }
      get size() { return this.#double + this.#sizeOf(this) + (this.#unset ?? 10); }
      get #double() { return 2 * this.#size; }
      #sizeOf(other?: A) { return other?.#size; }
    }
    const result = [new A().size, new A().size];`,
    [13, 16],
  ],
  [
    'subclasses that reuse a name',
    `class A { #x = 'a'; #f() { return this.#x; } a() { return this.#f(); } }
    class B extends A { #x = 'b'; #f() { return this.#x; } b() { return this.#f(); } }
    class C extends B { #x = 'c'; all() { return this.a() + this.b() + this.#x; } }
    const result = new C().all();`,
    'abc',
  ],
  [
    'a class that reads a field of the class around it',
    `class A { #x = 1; static B = class B extends A { #y = 2; sum = this.#x + this.#y; }; }
    const result = new A.B().sum;`,
    3,
  ],
  [
    'fields after characters of several bytes',
    `class A { #x = '€😀'; y = this.#x; } const result = new A().y;`,
    '€😀',
  ],
])('%s keep their meaning', (_, source, expected) => {
  const lowered = lowerPrivateMembers(source, 'case.ts');
  expect(lowered).not.toContain('#');
  expect([resultOf(source), resultOf(lowered)]).toEqual([expected, expected]);
});

test.each([
  ['class A { #x = 1; static is(a: object) { return #x in a; } }', 'use instanceof'],
  ['const B = class extends Map { #x = 1; };', 'needs a name'],
])('%s is refused', (source, message) => {
  expect(() => lowerPrivateMembers(source, 'case.ts')).toThrow(message);
});
