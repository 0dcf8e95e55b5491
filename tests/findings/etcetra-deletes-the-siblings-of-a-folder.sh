#!/bin/sh
# A final slash is the usual way to keep a prefix from its siblings. In Python's etcetra it does not: the range of "job/1/" ends at
# "job/2/" instead of "job/10". So `get_prefix` also returns "job/10/state" and "job/2", and `delete_prefix` deletes them.
# Without the slash the range is right, and leaves "job/2" alone.
#
# Needs Go 1.27 and Python 3.11. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
# etcetra pins a grpcio that has no build for newer versions of Python.
python3.11 -m venv venv
venv/bin/pip -q --disable-pip-version-check install etcetra==0.1.19 grpcio==1.62.2 protobuf==4.25.9
venv/bin/pip freeze | grep etcetra

client=http://127.0.0.1:32670
peer=http://127.0.0.1:32671
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 venv/bin/python - <<'PYTHON'
import asyncio
from etcetra import EtcdClient, HostPortPair

def expect(label, keys, expected):
    seen = ' '.join(keys)
    print(f'{label:32}{seen}')
    assert seen == expected

async def main():
    async with EtcdClient(HostPortPair('127.0.0.1', 32670)).connect() as etcd:
        for key in 'job/1/state', 'job/10/state', 'job/2', 'job/2/state':
            await etcd.put(key, 'x')
        expect('stored', await etcd.keys_range('a', 'z'), 'job/1/state job/10/state job/2 job/2/state')
        expect("get_prefix('job/1')", await etcd.get_prefix('job/1'), 'job/1/state job/10/state')
        expect("get_prefix('job/1/')", await etcd.get_prefix('job/1/'), 'job/1/state job/10/state job/2')
        await etcd.delete_prefix('job/1/')
        expect("after delete_prefix('job/1/')", await etcd.keys_range('a', 'z'), 'job/2/state')

asyncio.run(main())
PYTHON
