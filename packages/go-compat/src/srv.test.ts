import { expect, test } from 'vitest';
import { searchedNames } from './srv.ts';

const POD = 'nameserver 10.0.0.10\nsearch svc.cluster.local cluster.local\noptions timeout:2 ndots:5\n';

test.each([
  [
    '_s._tcp.etcd.ns',
    POD,
    ['_s._tcp.etcd.ns.svc.cluster.local', '_s._tcp.etcd.ns.cluster.local', '_s._tcp.etcd.ns'],
  ],
  ['a.b.c.d.e.f', POD, ['a.b.c.d.e.f', 'a.b.c.d.e.f.svc.cluster.local', 'a.b.c.d.e.f.cluster.local']],
  ['_s._tcp.etcd.', POD, ['_s._tcp.etcd.']],
  ['_s._tcp.etcd', 'search old\ndomain new\n# search comment', ['_s._tcp.etcd', '_s._tcp.etcd.new']],
  ['_s._tcp.etcd', 'search .', ['_s._tcp.etcd']],
  ['_s._tcp.etcd', '', ['_s._tcp.etcd']],
])('%s is searched for as %j says', (name, resolvConf, names) => {
  expect(searchedNames(name, resolvConf)).toEqual(names);
});
