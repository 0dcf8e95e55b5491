#!/bin/sh
# One expects `async with client.lock(...)` of Python's aetcd to wait for the lock, or to raise. It does neither: it gives up after
# ten seconds, drops the False that `acquire()` returns, and runs the block while the other party still holds the lock.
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
venv/bin/pip -q --disable-pip-version-check install aetcd==1.0.0 grpcio==1.86.1 protobuf==7.37.1
venv/bin/pip freeze | grep aetcd

client=http://127.0.0.1:32630
peer=http://127.0.0.1:32631
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 venv/bin/python - <<'PYTHON'
import asyncio
import time
import aetcd

async def main():
    async with aetcd.Client('127.0.0.1', 32630) as one, aetcd.Client('127.0.0.1', 32630) as other:
        async with one.lock(b'job', ttl=300) as first:
            print('the first client is in its block')
            start = time.monotonic()
            async with other.lock(b'job', ttl=300) as second:
                waited = time.monotonic() - start
                held = await first.is_acquired(), await second.is_acquired()
                print(f'the second is in its block too, after {waited:.0f} s')
                print(f'is_acquired(): first {held[0]}, second {held[1]}')
                assert held == (True, False)
                assert 9 < waited < 30

asyncio.run(main())
PYTHON
