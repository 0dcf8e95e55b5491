#!/bin/sh
# `etcdutl hashkv FILE` looks like a question about a backup, and changes it: the file no longer fits the checksum at its end, and
# `etcdutl snapshot restore` refuses it. `etcdutl snapshot status` only reads. Hash a copy.
#
# Needs Go 1.27. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=v3.7.4
go mod init finding 2>/dev/null
go get "go.etcd.io/etcd/server/v3@$version" "go.etcd.io/etcd/etcdctl/v3@$version" "go.etcd.io/etcd/etcdutl/v3@$version" 2>/dev/null
for program in server etcdctl etcdutl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./etcdutl version

client=http://127.0.0.1:23479
peer=http://127.0.0.1:23480
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
until ./etcdctl --endpoints "$client" put key value 2>/dev/null; do sleep 1; done
./etcdctl --endpoints "$client" snapshot save backup.db 2>/dev/null

./etcdutl snapshot status backup.db 2>/dev/null
./etcdutl snapshot restore backup.db --data-dir before 2>/dev/null
echo "restored after 'snapshot status'"
./etcdutl hashkv backup.db 2>/dev/null
if ./etcdutl snapshot restore backup.db --data-dir after 2>complaint; then
  echo "restored after 'hashkv' as well: this has changed"
  exit 1
fi
echo "refused after 'hashkv':"
grep -o 'expected sha256' complaint
