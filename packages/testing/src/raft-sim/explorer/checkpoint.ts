/** Saves, compares and restores the state of real Raft nodes, without knowing what it consists of. */
import { hash } from 'node:crypto';
import { registerHooks } from 'node:module';

export type Core = typeof import('@quorate/raft') & typeof import('@quorate/raft/testing');

/** Replaces a piece of raft's source, which has to occur in one file. */
export type Edit = readonly [from: string, to: string];

let copies = 0;

/** Loads a copy of raft's sources in which `#name` reads `$name`, so that `checkpoint` sees every field. */
export async function loadCore(edit?: Edit): Promise<Core> {
  const query = `?explorer=${copies++}`;
  let edited = 0;
  const hooks = registerHooks({
    resolve: (specifier, context, next) =>
      next(context.parentURL?.endsWith(query) ? specifier + query : specifier, context),
    load(url, context, next) {
      const loaded = next(url, context);
      if (!url.endsWith(query)) return loaded;
      const source = edit ? `${loaded.source}`.replace(...edit) : `${loaded.source}`;
      if (source !== `${loaded.source}`) edited++;
      return { ...loaded, source: source.replace(/#(?=[a-z])/g, '$') };
    },
  });
  try {
    const load = (name: string) => import(import.meta.resolve(name) + query);
    const core: Core = { ...(await load('@quorate/raft')), ...(await load('@quorate/raft/testing')) };
    if (edit && edited !== 1) throw new Error(`${edited} of raft's files contain ${edit[0]}`);
    return core;
  } finally {
    hooks.deregister();
  }
}

/** Never changed once a node has started. */
const CONSTANT = new Set(['config', 'rules', '$rules', '$limits']);
/** These only number the `Ready`s, or fill a window that is wider than every explored log. */
const IRRELEVANT = new Set(['sequence', '$sequence', '$reported', 'inflights']);

export interface Checkpoint {
  /** Equal for states that behave alike. */
  readonly fingerprint: string;
  /** Puts the old contents back into the same objects, so that closures and aliases stay valid. */
  restore(): void;
}

export function checkpoint(root: object): Checkpoint {
  const saved = new Map<object, object>();
  const walk = (value: unknown): string => {
    if (typeof value === 'function') return '';
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return `${value}`;
    // Only instances refer to each other in circles. Plain data counts wherever it occurs.
    if (saved.has(value) && value.constructor !== Object && !Array.isArray(value)) return '^';
    if (Array.isArray(value) || value instanceof Map || value instanceof Set) {
      const items: unknown[] = [...value];
      saved.set(value, items);
      return `[${items.map(walk)}]`;
    }
    const fields: Record<string, unknown> = { ...value };
    saved.set(value, fields);
    let text = '{';
    for (const name in fields) {
      const part = CONSTANT.has(name) ? '' : walk(fields[name]);
      if (!IRRELEVANT.has(name)) text += `${part},`;
    }
    return `${text}}`;
  };
  return { fingerprint: hash('sha1', walk(root), 'base64'), restore: () => saved.forEach(refill) };
}

function refill(contents: object, target: object): void {
  if (!Array.isArray(contents)) Object.assign(target, contents);
  else if (Array.isArray(target)) target.splice(0, target.length, ...contents);
  else if (target instanceof Map || target instanceof Set) {
    target.clear();
    for (const item of contents) target instanceof Map ? target.set(item[0], item[1]) : target.add(item);
  }
}
