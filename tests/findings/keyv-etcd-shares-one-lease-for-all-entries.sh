#!/bin/sh
# The `ttl` of Keyv's etcd store looks like the lifetime of each entry. It is that of the store: all entries hang on one lease,
# which is never renewed or replaced. An entry written late goes with the first one, and after that no `set` stores anything,
# although the server is healthy. It resolves to false; the reason is only in an `error` event.
#
# Needs Go 1.27 and Node. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
echo '{}' >package.json
npm install --silent @keyv/etcd@2.1.1 keyv@5.6.0 etcd3@1.1.2
npm ls --depth=0 | grep @keyv/etcd

client=http://127.0.0.1:32610
peer=http://127.0.0.1:32611
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

ENDPOINT=$client timeout 60 node --input-type=module <<'JS'
import assert from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import KeyvEtcd from '@keyv/etcd';
import Keyv from 'keyv';

const open = () => new Keyv({ store: new KeyvEtcd(process.env.ENDPOINT, { ttl: 10_000 }) });
function expect(label, seen, expected) {
  console.log(`${label.padEnd(48)}${seen}`);
  assert.equal(seen, expected);
}

const cache = open();
const errors = [];
cache.on('error', (error) => errors.push(error.message));
expect("ttl is 10 s; at 0 s, set('early')", await cache.set('early', 'x'), true);
await sleep(7000);
expect("at 7 s, set('late')", await cache.set('late', 'x'), true);
expect("at 7 s, get('late')", await cache.get('late'), 'x');
await sleep(5000);
expect("at 12 s, get('late'), written 5 s ago", await cache.get('late'), undefined);
for (const attempt of [1, 2, 3]) expect(`set('new'), attempt ${attempt}`, await cache.set('new', 'x'), false);
expect("get('new')", await cache.get('new'), undefined);
console.log(`first error event: ${errors[0].replace(/\d{6,}/, 'ID')}`);
assert.match(errors[0], /lease/i);
expect("set('new') through a new store", await open().set('new', 'x'), true);
process.exit(0);
JS
