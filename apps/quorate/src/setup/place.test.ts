import { expect, test } from 'vitest';
import { parseHost } from './place.ts';

test('a host may be spelt as in a URL', () => {
  const hosts = ['[::1]', '0:0:0:0:0:0:0:1', 'Node-1.Example', '10.0.0.1'];
  expect(hosts.map(parseHost)).toEqual(['::1', '::1', 'node-1.example', '10.0.0.1']);
});

test.for([
  ['[::1]:2379', 'neither a scheme nor a port'],
  ['https://node', 'neither a scheme nor a port'],
  ['0.0.0.0', 'at which others reach this machine'],
  ['[::]', 'at which others reach this machine'],
  ['a b', 'a host name or an IP address'],
])('%s is refused with its cause', ([host, cause]) => {
  expect(() => parseHost(host)).toThrow(cause);
});
