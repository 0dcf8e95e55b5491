#!/bin/sh
# A member that runs with `--wal-dir` is restored from a snapshot, and the restore is not given that flag. One expects etcd to refuse the
# old log. It replays all of it on top of the snapshot instead: the mistake that was to be undone happens again, and earlier puts count twice.
#
# Needs Go 1.27. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
stop() { kill "$server"; wait "$server" || true; server=; }
trap '[ -z "$server" ] || stop 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=v3.7.4
go mod init finding 2>/dev/null
go get "go.etcd.io/etcd/server/v3@$version" "go.etcd.io/etcd/etcdctl/v3@$version" "go.etcd.io/etcd/etcdutl/v3@$version" 2>/dev/null
for program in server etcdctl etcdutl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./server --version | grep 'etcd Version'

client=http://127.0.0.1:32660
peer=http://127.0.0.1:32661
identity="--initial-advertise-peer-urls $peer --initial-cluster default=$peer"
etcdctl() { ./etcdctl --endpoints "$client" "$@" 2>/dev/null; }
start() {
  ./server --data-dir "$1" --wal-dir log --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" $identity 2>server.log &
  server=$!
  until etcdctl get ready; do kill -0 "$server"; sleep 1; done
}
state() { echo "precious '$(etcdctl get precious --print-value-only)', setting at $(etcdctl get setting -w json | grep -o '"version":[0-9]*')"; }

start first
{ etcdctl put setting 1; etcdctl put setting 2; etcdctl put precious value; } >/dev/null
saved=$(state)
etcdctl snapshot save backup.db >/dev/null
etcdctl del precious >/dev/null
stop 2>/dev/null
./etcdutl snapshot restore backup.db --data-dir second $identity 2>/dev/null
start second
restored=$(state)
echo "in the snapshot: $saved"
echo "after the restore: $restored"
[ "$saved" = "precious 'value', setting at \"version\":2" ] && [ "$restored" = "precious '', setting at \"version\":4" ]
