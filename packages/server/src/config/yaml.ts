/**
 * Parses YAML like the Go library that etcd uses. This is a module of its own because a dynamic import of the
 * CommonJS package would lose its named exports in the bundled program.
 */
import { isScalar, parse, type Tags, YAMLParseError } from 'yaml';

/**
 * @param mayRepeat whether a map may have this key twice, in which case the last counts
 * @throws Error with line and column. It quotes nothing of the text, which may hold a password.
 */
export function parseYaml(text: string, mayRepeat: (key: string) => boolean): unknown {
  try {
    // In YAML a lone CR ends a line, and so a comment, but the package knows only LF and CRLF.
    return parse(withoutLastSeparator(text.replace(/\r\n?/g, '\n')), {
      // In YAML 1.1, `yes` and `off` are booleans. Its 0100 would be 64, which nobody means.
      version: '1.1',
      customTags: (tags) => tags.filter((tag) => !isTime(tag) && !isOctal(tag)).map(withDigitInFloats),
      uniqueKeys: (a, b) => nameOf(a) !== null && nameOf(a) === nameOf(b) && !mayRepeat(nameOf(a)!),
      intAsBigInt: true,
      maxAliasCount: 100,
      logLevel: 'error',
    });
  } catch (error) {
    throw new Error(`not valid YAML: ${describe(error)}`);
  }
}

/** Null for a merge, and for a key that is no text. */
function nameOf(key: unknown): string | null {
  return isScalar(key) && typeof key.value === 'string' ? key.value.toLowerCase() : null;
}

function isOctal(tag: Tags[number]): boolean {
  return typeof tag === 'object' && tag.format === 'OCT';
}

/** Templates often end with a separator. A second document with content stays an error. */
function withoutLastSeparator(text: string): string {
  const lines = text.split('\n').map((line) => line.trimEnd());
  const last = lines.findLastIndex((line) => !/^\s*(#|$)/.test(line));
  return last > 0 && lines[last] === '---' ? `${text.split('\n', last).join('\n')}\n` : text;
}

function describe(error: unknown): string {
  if (!(error instanceof YAMLParseError)) return 'an alias or merge is unknown, or is repeated too often';
  const [position] = error.linePos ?? [];
  const problem = error.code.toLowerCase().replaceAll('_', ' ');
  return position === undefined ? problem : `${problem} at line ${position.line}, column ${position.col}`;
}

/** YAML 1.1 reads 12:30 as a number and 2001-12-14 as a date; Go leaves both as text. */
function isTime(tag: Tags[number]): boolean {
  return typeof tag === 'object' && (tag.format === 'TIME' || tag.tag.endsWith(':timestamp'));
}

/**
 * The package takes `e1` and `.` for numbers, which Go does only if they have a digit before the exponent.
 */
function withDigitInFloats(tag: Tags[number]): Tags[number] {
  if (typeof tag !== 'object' || tag.collection !== undefined || !tag.tag.endsWith(':float')) return tag;
  return { ...tag, test: new RegExp(`^(?![-+]?[._]*(?:[eE]|$))${tag.test!.source}`) };
}
