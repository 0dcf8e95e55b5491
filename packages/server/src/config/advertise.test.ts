import { expect, test } from 'vitest';
import { advertisedUrls } from './advertise.ts';
import { defaultInterface } from './default-host.ts';
import { Settings } from './settings.ts';
import { parseUrls } from './urls.ts';

test.each([
  ['http://0.0.0.0:7', 'http://localhost:2380', '10.0.0.1', 'http://10.0.0.1:7'],
  ['http://0.0.0.0:7', 'http://localhost:2380', null, 'http://localhost:2380'],
  ['http://0.0.0.0:7', 'http://127.0.0.1:2380', '10.0.0.1', 'http://127.0.0.1:2380'],
  ['http://127.0.0.1:6,http://0.0.0.0:7', 'http://localhost:2380', '10.0.0.1', 'http://10.0.0.1:7'],
  ['http://10.0.0.2:7', '', '10.0.0.1', 'http://localhost:2380'],
  ['http://10.0.0.2:7', 'http://localhost:2380', '10.0.0.1', 'http://localhost:2380'],
])('listening on %s with %s on the host %s advertises %s', (listen, advertise, host, expected) => {
  const given = new Map([
    ['listen-peer-urls', parseUrls(listen)],
    ['initial-advertise-peer-urls', parseUrls(advertise)],
  ]);
  expect(advertisedUrls(new Settings(given), 'initial-advertise-peer-urls', () => host)).toEqual([expected]);
});

test('the default route is told from a route to half of all addresses', () => {
  const half = 'tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n';
  expect(defaultInterface(half)).toBeNull();
  expect(defaultInterface(`${half}eth1\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n`)).toBe(
    'eth1',
  );
});
