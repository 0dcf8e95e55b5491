/**
 * Parses YAML like the Go library that etcd uses. This is a module of its own because a dynamic import of the
 * CommonJS package would lose its named exports in the bundled program.
 */
import { parse, type Tags, YAMLParseError } from 'yaml';

/** @throws Error with line and column. It quotes nothing of the text, which may hold a password. */
export function parseYaml(text: string): unknown {
  try {
    // Templates often end with a separator. A second document with content stays an error.
    return parse(text.trimEnd().endsWith('\n---') ? text.trimEnd().slice(0, -3) : text, {
      // In YAML 1.1, `yes` and `off` are booleans and 0100 is octal.
      version: '1.1',
      customTags: (tags) => tags.filter((tag) => !isTime(tag)),
      uniqueKeys: false,
      intAsBigInt: true,
      maxAliasCount: 100,
      logLevel: 'error',
    });
  } catch (error) {
    throw new Error(`not valid YAML: ${describe(error)}`);
  }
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
