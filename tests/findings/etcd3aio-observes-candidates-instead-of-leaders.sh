#!/bin/sh
# By its documentation, `Election.observe()` of Python's etcd3aio yields at each change of leader. It yields at each new
# candidate: one that only waits is announced while the leader is still in office, and nothing comes when the office changes
# hands. An observer that believes the last announcement follows somebody who does not lead. `Election.leader()` is right.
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
venv/bin/pip -q --disable-pip-version-check install etcd3aio==0.3.0 grpcio==1.86.1 protobuf==7.37.1
venv/bin/pip freeze | grep etcd3aio

client=http://127.0.0.1:32620
peer=http://127.0.0.1:32621
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 60 venv/bin/python - <<'PYTHON'
import asyncio
from etcd3aio import Etcd3Client

async def main():
    async with Etcd3Client(['127.0.0.1:32620']) as client:
        election = client.election('boss')
        announced = []
        resign = {name: asyncio.Event() for name in 'abc'}

        async def observe():
            async for response in election.observe():
                announced.extend(event.kv.value.decode() for event in response.events)

        async def campaign(name):
            async with client.election('boss', value=name.encode(), ttl=60):
                await resign[name].wait()

        async def look(label):
            await asyncio.sleep(2)
            leader = (await election.leader()).kvs[0].value.decode()
            print(f'{label:14}leader() is {leader}, observe() has yielded {announced}')
            return leader, ''.join(announced)

        observer = asyncio.create_task(observe())
        await asyncio.sleep(2)
        candidates = []
        for name, expected in [('a', 'a'), ('b', 'ab'), ('c', 'abc')]:
            candidates.append(asyncio.create_task(campaign(name)))
            assert await look(f'{name} campaigns') == ('a', expected)
        resign['a'].set()
        assert await look('a resigns') == ('b', 'abc')

        assert not observer.done()
        observer.cancel()
        resign['b'].set()
        resign['c'].set()
        await asyncio.gather(*candidates)

asyncio.run(main())
PYTHON
