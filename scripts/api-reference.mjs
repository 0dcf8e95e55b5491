// Writes the client's API reference from its sources: every export of its entry points, with its signature
// and its docstring. TypeDoc needs the compiler's JavaScript API, which TypeScript 7 does not have.
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync } from 'oxc-parser';

const ROOT = join(import.meta.dirname, '..');
const ENTRY_POINTS = {
  '@quorate/client': 'packages/client/src/index.ts',
  '@quorate/client/recipes': 'packages/client/src/recipes/index.ts',
};
const KINDS = {
  FunctionDeclaration: 'Functions',
  VariableDeclaration: 'Constants',
  ClassDeclaration: 'Classes',
  TSInterfaceDeclaration: 'Types',
  TSTypeAliasDeclaration: 'Types',
};

/** The exported declarations of a file by name, with those that it passes on. */
function exportsOf(path) {
  const text = readFileSync(path, 'utf8');
  const { program, comments } = parseSync(path, text);
  const source = { text, comments };
  const found = new Map();
  for (const node of program.body) {
    if (!/^Export(Named|All)Declaration$/.test(node.type)) continue;
    const { declaration } = node;
    if (declaration) {
      const { name } = declaration.id ?? declaration.declarations[0].id;
      found.set(name, { name, source, declaration, doc: docOf(source, node) });
    } else if (node.source?.value.startsWith('.')) {
      const passed = exportsOf(join(dirname(path), node.source.value));
      for (const name of node.specifiers?.map(({ local }) => local.name) ?? passed.keys())
        found.set(name, passed.get(name));
    }
  }
  return found;
}

function docOf({ text, comments }, node) {
  const comment = comments.findLast(({ end }) => end <= node.start);
  if (!comment?.value.startsWith('*') || !/^\n *$/.test(text.slice(comment.end, node.start))) return '';
  return comment.value.replace(/^ *\* ?/gm, '').trim();
}

/** Each tag becomes a paragraph. */
function prose(doc) {
  return doc
    .replace(/\s*@returns /g, '\n\nReturns ')
    .replace(/\s*@throws /g, '\n\nThrows ')
    .replace(/\s*@param (\S+) /g, '\n\n`$1`: ')
    .trim();
}

/** The text of a node up to its body or value, without the indentation of its first line. */
function signature({ text }, node, end = node.end) {
  const indentation = /^ */.exec(text.slice(text.lastIndexOf('\n', node.start) + 1))[0];
  return text
    .slice(node.start, end)
    .replace(/^ *\/\*\* @internal.*\*\/\n.*\n/gm, '')
    .replaceAll(`\n${indentation}`, '\n')
    .replace(/^(abstract )?(async \*?)?/, '')
    .replace(/\s*(=>|;)?\s*$/, '');
}

const code = (text) => `\`\`\`ts\n${text}\n\`\`\``;

function member(source, owner, node) {
  const doc = docOf(source, node);
  const isHidden =
    !node.key || node.computed || node.accessibility === 'private' || doc.includes('@internal');
  if (isHidden || node.key.type === 'PrivateIdentifier') return [];
  // The client makes the objects of the classes whose constructors take its internals.
  if (node.kind === 'constructor' && /\brpc\b|wire\./.test(signature(source, node))) return [];
  const title = node.kind === 'constructor' ? `new ${owner}` : `${owner}.${node.key.name}`;
  return [`#### ${title}`, code(signature(source, node, node.value?.body?.start)), prose(doc)];
}

function section({ name, source, declaration, doc }) {
  const head = [`### ${name}`];
  const object = declaration.declarations?.[0].init;
  if (object?.properties?.every(({ value }) => value.type === 'ArrowFunctionExpression'))
    return [...head, prose(doc), ...object.properties.flatMap((node) => member(source, name, node))];
  const hasBody = /^(Class|Function)Declaration$/.test(declaration.type);
  head.push(code(signature(source, declaration, hasBody ? declaration.body.start : undefined)), prose(doc));
  if (declaration.type !== 'ClassDeclaration') return head;
  return [...head, ...declaration.body.body.flatMap((node) => member(source, name, node))];
}

export function apiReference() {
  const index = [];
  const sections = [];
  const described = new Set();
  for (const [entry, path] of Object.entries(ENTRY_POINTS)) {
    const all = [...exportsOf(join(ROOT, path)).values()].sort((a, b) => a.name.localeCompare(b.name, 'en'));
    const fresh = all.filter(({ name }) => !described.has(name) && described.add(name));
    for (const kind of new Set(Object.values(KINDS))) {
      const ofKind = fresh.filter(({ declaration }) => KINDS[declaration.type] === kind);
      if (ofKind.length === 0) continue;
      const title = `${kind} of \`${entry}\``;
      index.push(`- ${title}: ${ofKind.map(({ name }) => `[${name}](#${name.toLowerCase()})`).join(', ')}`);
      sections.push(`## ${title}`, ...ofKind.flatMap(section));
    }
  }
  const introduction =
    'Start with the [guide](guide.md). This page is made from the docstrings by `node scripts/api-reference.mjs`.';
  const parts = ["# The client's API", introduction, index.join('\n'), ...sections];
  return `${parts.filter((part) => part !== '').join('\n\n')}\n`;
}

if (import.meta.main) writeFileSync(join(ROOT, 'docs/client/api.md'), apiReference());
