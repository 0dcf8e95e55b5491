/**
 * Turns the private members of the server's classes into ordinary ones: `this.#log` becomes `this.$log`.
 *
 * Until V8 has optimised a function, it reads a private member by a keyed load, and checks a brand before
 * each call of a private method. A member spends its first minute in such code. The sources keep `#`, so the
 * compiler still enforces privacy, and so do the libraries that users import.
 */
import { type Plugin, RolldownMagicString } from 'rolldown';
import type { ESTree } from 'rolldown/utils';

const SERVER_SOURCES = /[\\/]packages[\\/](grpc-server|mvcc|raft|runtime|server|wal)[\\/]src[\\/].*\.ts$/;

/** The new name of each private name that is in scope. */
type Names = ReadonlyMap<string, string>;

export function privateNamesPlugin(): Plugin {
  return {
    name: 'quorate-private-names',
    transform: {
      filter: { id: SERVER_SOURCES, code: '.#' },
      handler(text) {
        const edited = new RolldownMagicString(text);
        rename(this.parse(text, { lang: 'ts' }), new Map(), edited);
        return edited.toString();
      },
    },
  };
}

function rename(node: ESTree.Node, outer: Names, edited: RolldownMagicString): void {
  if (node.type === 'PrivateIdentifier') edited.overwrite(node.start, node.end, outer.get(node.name)!);
  if (node.type === 'BinaryExpression' && node.left.type === 'PrivateIdentifier')
    throw new Error(`\`#${node.left.name} in\` has no ordinary form`);
  const isClass = node.type === 'ClassDeclaration' || node.type === 'ClassExpression';
  const names = isClass ? new Map([...outer, ...namesOf(node)]) : outer;
  for (const child of Object.values(node).flat()) {
    if (typeof child?.type === 'string') rename(child, names, edited);
  }
}

/** A subclass may use the same private name as its base, so its own name is added. */
function namesOf({ id, superClass, body, start }: ESTree.Class): [string, string][] {
  const suffix = superClass === null ? '' : `$${id?.name ?? start}`;
  return body.body.flatMap((member): [string, string][] =>
    'key' in member && member.key.type === 'PrivateIdentifier'
      ? [[member.key.name, `$${member.key.name}${suffix}`]]
      : [],
  );
}
