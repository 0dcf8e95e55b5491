import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { parseCheckTarget } from '../config/registry.ts';
import { HostResolver } from '../transport/host-resolver.ts';
import { allowedProbe } from './allowed-probe.ts';

const CHECK = { type: 'tcp', intervalMs: 100, timeoutMs: 100, failures: 1 } as const;
const NOT_ALLOWED = 'not allowed by --health-check-allow';

/** Neither the lookups nor the probes are real. A name without an entry hangs. */
function guarded(names: Record<string, string[]>, rules = ['10.0.0.0/8:80', 'fd00::/8:80']) {
  const env = new SimEnv();
  const lookups: string[] = [];
  const probes: string[] = [];
  const resolver = new HostResolver(
    env,
    (host, done) => {
      lookups.push(host);
      if (host in names)
        done(
          null,
          names[host]!.map((address) => ({ address, family: 0 })),
        );
    },
    1,
  );
  const probe = allowedProbe(
    rules.map(parseCheckTarget),
    resolver,
    async (address, _port, _check, _signal, host) => {
      probes.push(`${address} as ${host}`);
      return address.endsWith('1') ? null : 'refused';
    },
  );
  const check = (host: string, port = 80) => probe(host, port, CHECK, new AbortController().signal);
  return { env, check, lookups, probes };
}

test('a host name is probed only at its allowed addresses, once in each family', async () => {
  const { check, probes } = guarded({ db: ['192.0.2.1', 'fd00::2', 'fd00::3', '10.0.0.1', '10.0.0.2'] });
  expect(await check('db')).toBeNull();
  expect(probes).toEqual(['fd00::2 as db', '10.0.0.1 as db']);
});

test.each(['192.0.2.1', '::ffff:10.0.0.1', '0.0.0.0'])(
  'a name that moves to %s is refused',
  async (address) => {
    const names = { db: ['10.0.0.1'] };
    const { check, probes } = guarded(names);
    expect(await check('db')).toBeNull();
    names.db = [address];
    expect([await check('db'), await check(address), await check('localhost')]).toEqual(
      Array(3).fill(NOT_ALLOWED),
    );
    expect(probes).toHaveLength(1);
  },
);

test('a name is not looked up for a port that no rule allows', async () => {
  for (const { check, lookups } of [guarded({}), guarded({}, [])])
    expect([await check('db', 81), lookups]).toEqual([NOT_ALLOWED, []]);
});

test('a name that hangs takes one lookup, and others keep their last address', async () => {
  const { env, check, lookups } = guarded({ db: ['10.0.0.1'] });
  await check('db');
  const verdicts = Promise.all([check('hangs'), check('hangs-too'), check('db')]);
  env.advance(CHECK.timeoutMs);
  expect(await verdicts).toEqual(['the host name has no address', 'the host name has no address', null]);
  expect(lookups).toEqual(['db', 'hangs']);
});
