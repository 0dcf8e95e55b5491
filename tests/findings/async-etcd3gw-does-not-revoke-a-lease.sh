#!/bin/sh
# In Python's async-etcd3gw, `revoke` of a lease returns True, but the server never hears of it. The lease lives on with its keys,
# so a service that signs off this way stays listed until the TTL ends. The same request, posted through the same client, works.
#
# Needs Go 1.27 and Python 3.15. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
python3 -m venv venv
venv/bin/pip -q --disable-pip-version-check install async-etcd3gw==0.8 aiohttp==3.14.5
venv/bin/pip freeze | grep etcd3gw

client=http://127.0.0.1:32700
peer=http://127.0.0.1:32701
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 venv/bin/python - <<'PYTHON'
import asyncio
from async_etcd3gw.async_client import AsyncEtcd3Client

def expect(label, seen, expected):
    print(f'{label:40}{seen}')
    assert seen == expected

async def main():
    async with AsyncEtcd3Client('127.0.0.1', 32700, api_path='/v3/') as etcd:
        lease = await etcd.lease(600)
        await etcd.put('web/1', 'up', lease=lease)
        expect('revoke() returns', await lease.revoke(), True)
        expect('the lease is alive', await lease.ttl() > 0, True)
        expect('its key has', await etcd.get('web/1'), [b'up'])
        await etcd.post(etcd.get_url('/lease/revoke'), json={'ID': lease.id})
        expect('after a POST to /v3/lease/revoke', await etcd.get('web/1'), [])

asyncio.run(main())
PYTHON
