#!/bin/sh
# `etcdctl endpoint hashkv --rev R` gives another hash after a restart, with no write in between, if R is the revision of a
# compaction. Until it restarts, a member answers with the hash of the history that it has compacted away. So healthy members
# can disagree at a fixed revision; only `compact_revision` in the answer tells that their hashes are not comparable.
#
# Needs Go 1.27. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=v3.7.4
go mod init finding 2>/dev/null
go get "go.etcd.io/etcd/server/v3@$version" "go.etcd.io/etcd/etcdctl/v3@$version" 2>/dev/null
for program in server etcdctl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./server --version | head -n 1

client=http://127.0.0.1:24679
peer=http://127.0.0.1:24680
etcdctl() { ./etcdctl --endpoints "$client" "$@"; }
start() {
  ./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
    --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>>server.log &
  server=$!
  for _ in $(seq 30); do etcdctl endpoint health >/dev/null 2>&1 && return; sleep 1; done
  exit 1
}
hash_at_4() { etcdctl endpoint hashkv --rev 4 -w json | grep -oE '"(hash|compact_revision)":-?[0-9]+' | paste -sd ' '; }

start
for value in a b c d; do etcdctl put key "$value" >/dev/null; done
uncompacted=$(hash_at_4)
etcdctl compaction --physical 4
sleep 1
compacted=$(hash_at_4)
kill "$server"
wait "$server" 2>/dev/null || true
start
restarted=$(hash_at_4)
echo "before the compaction: $uncompacted"
echo "after it:              $compacted"
echo "after a restart:       $restarted"
[ "$compacted" = "$uncompacted" ] && [ "${restarted%% *}" != "${compacted%% *}" ]
