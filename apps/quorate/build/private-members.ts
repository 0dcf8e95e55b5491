/**
 * Turns `#private` members into ordinary ones. V8 reaches a private field through a symbol, and checks a
 * brand before each call of a private method (docs/decisions/0017-private-members.md).
 */
import type { Plugin } from 'rolldown';
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

const OUR_SOURCES = /\/packages\/[^/]+\/src\/.*\.ts$/;

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export const privateMembersPlugin = {
  name: 'quorate-private-members',
  transform: {
    filter: { id: OUR_SOURCES },
    handler: lowerPrivateMembers,
  },
} satisfies Plugin;

/**
 * @param source a TypeScript module
 * @throws Error for code whose meaning would change
 */
export function lowerPrivateMembers(source: string, path: string): string {
  const edits: Edit[] = [];
  const classes: ESTree.Class[] = [];
  const enter = (node: ESTree.Class): void => void classes.push(node);
  const exit = (): void => void classes.pop();
  new Visitor({
    ClassDeclaration: enter,
    ClassExpression: enter,
    'ClassDeclaration:exit': exit,
    'ClassExpression:exit': exit,
    BinaryExpression({ left }: ESTree.BinaryExpression | ESTree.PrivateInExpression) {
      if (left.type === 'PrivateIdentifier') throw new Error(`${path}: use instanceof, not #${left.name} in`);
    },
    PropertyDefinition({ key, readonly, value, start }) {
      // The constructor assigns it. If it began as undefined, V8 would not rely on its type.
      if (key.type === 'PrivateIdentifier' && readonly && value === null)
        edits.push({ start, end: start, text: 'declare ' });
    },
    PrivateIdentifier({ name, start, end }) {
      const { superClass, id } = classes.findLast((each) => declares(each, name))!;
      // A subclass may use the same private names as its ancestors.
      if (superClass !== null && id === null) throw new Error(`${path}: the class of #${name} needs a name`);
      edits.push({ start, end, text: superClass === null ? `$${name}` : `$${name}$${id!.name}` });
    },
  }).visit(parseSync(path, source).program);
  return edits
    .sort((a, b) => b.start - a.start)
    .reduce((code, { start, end, text }) => code.slice(0, start) + text + code.slice(end), source);
}

function declares({ body }: ESTree.Class, name: string): boolean {
  return body.body.some(
    (member) => 'key' in member && member.key.type === 'PrivateIdentifier' && member.key.name === name,
  );
}
