#!/bin/sh
# Node's etcd3 has the password, and logs in again when a get is refused for an expired token. It does not when a watch is:
# the first watch of a client that has been idle fails with "invalid auth token".
#
# Needs Go 1.27 and Node. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
echo '{}' >package.json
npm install --silent etcd3@1.1.2
npm ls etcd3 | grep etcd3

client=http://127.0.0.1:24879
peer=http://127.0.0.1:24880
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" --auth-token-ttl 2 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

ENDPOINT=$client timeout 60 node --input-type=module <<'JS'
import assert from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const hosts = process.env.ENDPOINT;
const admin = new Etcd3({ hosts });
await (await admin.user('root').create('secret')).addRole('root');
await admin.auth.authEnable();

const client = new Etcd3({ hosts, auth: { username: 'root', password: 'secret' } });
await client.put('k').value('v');
await sleep(4000);
const watched = await client.watch().key('k').create().then(() => 'created', (error) => error.message);
console.log(`a watch with the expired token: ${watched}`);
const got = await client.get('k');
console.log(`a get with the same token: ${got}`);
assert.match(watched, /invalid auth token/);
assert.equal(got, 'v');
process.exit(0);
JS
