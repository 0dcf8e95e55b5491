/** The address of a view: `#/PAGE/TAB?NAME=VALUE`. Values are bytes, like keys. */
import { type Signal, signal } from '@preact/signals';
import type { Key } from './keys.ts';

export type Parameters = Readonly<Record<string, Key | undefined>>;

export interface Route {
  readonly page: string;
  readonly tab: string;
  readonly parameters: Parameters;
}

export const route: Signal<Route> = signal(currentRoute());
addEventListener('hashchange', () => {
  route.value = currentRoute();
});

function currentRoute(): Route {
  const [, page, tab = '', query = ''] = /^#\/(\w+)(?:\/(\w+))?(?:\?(.*))?$/s.exec(location.hash) ?? [];
  const pairs = query.split('&').map((pair) => {
    const [name = '', ...value] = pair.split('=');
    return [
      name,
      value.join('=').replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(Number(`0x${hex}`))),
    ];
  });
  return { page: page ?? 'keys', tab, parameters: Object.fromEntries(pairs.filter(([, value]) => value)) };
}

/** Empty parameters are left out. */
export function link(path: string, parameters: Parameters = {}): string {
  const encode = (char: string): string =>
    `%${char.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`;
  const pairs = Object.entries(parameters).flatMap(([name, value]) =>
    value ? `${name}=${value.replace(/[^\w./:~-]/g, encode)}` : [],
  );
  return `#/${path}${pairs.length > 0 ? '?' : ''}${pairs.join('&')}`;
}

export function go(address: string): void {
  location.hash = address;
}

/**
 * Like `go`, but Back skips the view that is left. It suits a field that changes the view while one types.
 */
export function replace(address: string): void {
  history.replaceState(null, '', address);
  route.value = currentRoute();
}

/** The revision at which the keys are shown, or 0 for now. */
export function shownRevision(): number {
  const { rev = '' } = route.value.parameters;
  return /^\d{1,15}$/.test(rev) ? Number(rev) : 0;
}
