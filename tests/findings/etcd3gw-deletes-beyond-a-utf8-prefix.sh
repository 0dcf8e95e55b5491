#!/bin/sh
# OpenStack's etcd3gw takes keys as bytes, but `get_prefix` and `delete_prefix` of the UTF-8 bytes of "café/" also reach
# "cafés/" and "caféine". The end of the range is decoded as UTF-8 and encoded again as Latin-1, so c3 a9 becomes e9. Given as
# text, the prefix is Latin-1 too and finds none of these keys.
#
# Needs Go 1.27 and Python 3.15. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'
python3 -m venv venv
venv/bin/pip -q --disable-pip-version-check install etcd3gw==2.8.0
venv/bin/pip freeze | grep etcd3gw

client=http://127.0.0.1:24979
peer=http://127.0.0.1:24980
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

venv/bin/python - <<'PYTHON'
import etcd3gw

client = etcd3gw.client(host='127.0.0.1', port=24979, api_path='/v3/')

def show(label, records):
    keys = [record['key'].decode() for _, record in records]
    print(f'{label:40}{keys}')
    return keys

for key in ['café/a', 'caféine', 'cafés/b', 'tea']:
    client.put(key.encode(), 'x')
show('written as UTF-8', client.get_all())
assert show("get_prefix('café/')", client.get_prefix('café/')) == []
prefix = 'café/'.encode()
assert show("get_prefix('café/'.encode())", client.get_prefix(prefix)) == ['café/a', 'caféine', 'cafés/b']
client.delete_prefix(prefix)
assert show("after delete_prefix('café/'.encode())", client.get_all()) == ['tea']
PYTHON
