#!/bin/sh
# `etcdutl snapshot restore --bump-revision` raises the revision by storing an empty record, and etcd counts that as a key. From then
# on `etcd_debugging_mvcc_keys_total` and `etcdutl snapshot status` say one key more than a read of all keys finds, also after a
# compaction. So a check of a restore by its number of keys is off by one.
#
# Needs Go 1.27 and curl. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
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

client=http://127.0.0.1:23879
etcdctl() { ./etcdctl --endpoints "$client" "$@" 2>/dev/null; }
start() {
  ./server --data-dir "$1" --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls http://127.0.0.1:23880 2>server.log &
  server=$!
  until etcdctl get ready; do kill -0 "$server"; sleep 1; done
}
counts() {
  etcdctl snapshot save backup.db >/dev/null
  found=$(etcdctl get '' --from-key --keys-only | grep -c .)
  metric=$(curl -s "$client/metrics" | awk '/^etcd_debugging_mvcc_keys_total/ { print $2 }')
  status=$(./etcdutl snapshot status backup.db 2>/dev/null | awk -F', ' '{ print $3 }')
  echo "read $found, metric $metric, snapshot status $status"
}

start first
etcdctl put a 1
etcdctl put b 1
before=$(counts)
kill "$server"
wait "$server" 2>/dev/null || true
./etcdutl snapshot restore backup.db --data-dir second --bump-revision 1000 --mark-compacted 2>/dev/null
start second
etcdctl put a 2
etcdctl compact 1004 --physical
after=$(counts)
echo "before the bump: $before"
echo "after it and a compaction: $after"
[ "$before" = 'read 2, metric 2, snapshot status 2' ] && [ "$after" = 'read 2, metric 3, snapshot status 3' ]
