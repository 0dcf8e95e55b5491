import { Random } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { compareRandomRequests, Pair } from './differential.ts';
import { ask, hasOldEtcd } from './support.ts';

describe.skipIf(!hasOldEtcd)('the v2 API answers as etcd 3.4 does', () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await Pair.start();
  });
  afterAll(() => pair?.stop());

  async function same(lines: string, auth?: string): Promise<void> {
    for (const line of lines.trim().split(/\n\s*/)) await pair.same(line, { auth });
  }

  it('to random requests', () => compareRandomRequests(pair, new Random(1), 300));

  it('to odd paths, methods and forms', () =>
    same(`
      GET keys//x/../y?dir=true
      PUT keys/x%2Fy%23%0A%252F value=1
      PUT keys/odd value=%zz
      PUT keys/odd value=%4
      PUT keys/odd value=a;b
      PUT keys/odd value=%ff&noValueOnSuccess=true
      PUT keys/odd?value=query&noValueOnSuccess=true {"value":"json"}
      GET keys/odd?wait=true&quorum=true
      GET keys/odd?waitIndex=18446744073709551616
      DELETE keys/odd prevValue=ignored
      PATCH keys/odd
      PATCH members
      POST machines
      PUT stats/self
      GET stats/other
      GET keysx`));

  it('to waits', async () => {
    await pair.sameWait(
      'GET keys/w?wait=true&recursive=true',
      'PUT keys/w/_h value=1',
      'PUT keys/wx value=1',
      'PUT keys/w/d/k value=1',
    );
    await pair.sameWait(
      'GET keys/w/d/k?wait=true',
      'PUT keys/w/d/k refresh=true&ttl=100000',
      'DELETE keys/w/d?recursive=true',
    );
    await pair.sameWait('GET keys/w/_h?wait=true', 'PUT keys/w/_h value=2');
    const { index } = await pair.sameWait(
      'GET keys/w?wait=true',
      'PUT keys/w/k value=1',
      'PUT keys/w prevExist=true',
    );
    await pair.sameWait(
      `GET keys/w/k?wait=true&waitIndex=${index + 4}`,
      'PUT keys/w/k value=2',
      'PUT keys/w/k value=3',
    );
    const expired = await pair.sameWait('GET keys/w/k?wait=true', 'PUT keys/w prevExist=true&ttl=0');
    expect(expired.json.action).toBe('expire');
    await pair.same('GET keys/w/k');
  });

  it('about members and statistics', async () => {
    pair.mask = (text) => text.replace(/\b[0-9a-f]{10,16}\b|:\d{4,}/g, 'N');
    await same(`
      GET members
      GET members/leader
      GET members/other
      GET machines
      GET stats/leader
      POST members peerURLs=x
      POST members {"peerURLs":[]}
      POST members {"peerURLs":["ftp://a:1"]}
      POST members {"peerURLs":["http://a"]}
      PUT members/12 {"peerURLs":["http://127.0.0.1:1"]}
      PUT members/12 {"peerUrls":["http://127.0.0.1:1"]}
      DELETE members/12
      DELETE members`);
    const taken = await pair.both(async (server) =>
      ask(server, `POST members ${(await ask(server, 'GET members/leader')).body}`),
    );
    expect(pair.compare('a peer URL that is taken', taken).status).toBe(409);
    pair.mask = (text) => text.replace(/:"(?!State|default)[^"]*"/g, ':TEXT').replace(/:\d+/g, ':N');
    await same('GET stats/self\nGET stats/store');
  });

  it('about users, roles and permissions', async () => {
    // In etcd, changes of accounts use up indexes.
    pair.mask = (text) => text.replace(/(index"?:)[1-9]\d*/gi, '$1N');
    await same(`
      GET auth/enable
      PUT auth/enable
      DELETE auth/enable
      GET auth/users
      GET auth/users/u
      GET auth/users/u/v
      POST auth/users/u
      DELETE auth/users/u
      PUT auth/users/u {
      PUT auth/users/u {"user":"v"}
      PUT auth/users/u {"user":"u"}
      PUT auth/users/u {"user":"u","roles":"r"}
      PUT auth/users/u {"user":"u","grant":["r"]}
      PUT auth/users/u {"user":"u","password":"p","roles":["r"]}
      PUT auth/users/u {"user":"u","password":"p","roles":["r"]}
      PUT auth/users/u {"user":"u","roles":["r"],"grant":["s"]}
      PUT auth/users/u {"user":"u","grant":["r"]}
      PUT auth/users/u {"user":"u","revoke":["s"]}
      PUT auth/users/u {"user":"u"}
      PUT auth/users/root {"user":"root","password":"p"}
      GET auth/users/u
      GET auth/users/
      PUT auth/roles/root {"role":"root"}
      DELETE auth/roles/root
      DELETE auth/roles/r
      PUT auth/roles/r {"role":"r"}
      PUT auth/roles/r {"role":"r"}
      PUT auth/roles/r {"role":"r","grant":{"kv":{"read":["/p/*","/e"],"write":["/p/w"]}}}
      PUT auth/roles/r {"role":"r","grant":{"kv":{"read":["/e"]}}}
      PUT auth/roles/r {"role":"r","revoke":{"kv":{"read":["/none"]}}}
      PUT auth/roles/s {"Role":"s","permissions":{"KV":{"Read":["/a"],"write":["/a"]}}}
      PUT auth/roles/s {"role":"s","grant":{"kv":{"read":["/b"]}},"revoke":{"kv":{"Write":["/a"]}}}
      GET auth/users/u
      PUT auth/enable
      GET auth/enable
      GET auth/roles
      DELETE members/12
      PUT keys/p/guest value=1`);
    await same(
      `
      DELETE auth/users/root
      PUT auth/roles/guest {"role":"guest","revoke":{"kv":{"write":["/*"]}}}
      GET auth/roles`,
      'root:p',
    );
    await same('PUT keys/p/guest value=2\nGET keys/p/guest');
    await same('GET keys/p/guest', 'u:wrong');
    await same(
      `
      PUT keys/p/w value=1
      PUT keys/p/x value=1
      GET keys/p
      GET keys/p/?recursive=true
      GET keys/e
      GET keys/e?recursive=true
      DELETE auth/enable`,
      'u:p',
    );
  });
});
