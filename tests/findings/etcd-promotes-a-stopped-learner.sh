#!/bin/sh
# `member promote` is refused for a learner that has never run, but not for one that ran and has stopped: the leader only compares
# how much of its log the learner once had. The cluster then counts a voter that is down, and the command reports success.
#
# Needs Go 1.27. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
servers=
trap '[ -z "$servers" ] || kill $servers 2>/dev/null; wait; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=v3.7.4
go mod init finding 2>/dev/null
go get "go.etcd.io/etcd/server/v3@$version" "go.etcd.io/etcd/etcdctl/v3@$version" 2>/dev/null
for program in server etcdctl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./etcdctl version

client() { echo "http://127.0.0.1:2369$1"; }
peer() { echo "http://127.0.0.1:2370$1"; }
cluster="m1=$(peer 1),m2=$(peer 2)"
start() {
  ./server --name "m$1" --listen-client-urls "$(client "$1")" --advertise-client-urls "$(client "$1")" --listen-peer-urls "$(peer "$1")" \
    --initial-advertise-peer-urls "$(peer "$1")" --initial-cluster "$cluster" --initial-cluster-state "$2" 2>"m$1.log" &
}
etcdctl() { ./etcdctl --endpoints "$(client 1)" "$@"; }
retry() {
  for _ in $(seq 60); do "$@" 2>/dev/null && return || sleep 1; done
  return 1
}

for member in 1 2; do
  start "$member" new
  servers="$servers $!"
done
id=$(retry etcdctl member add m3 --learner --peer-urls="$(peer 3)" | awk '/^Member/ { print $2 }')
promote() { etcdctl member promote "$id" 2>&1 | grep -E '^(Member|Error)'; }
never=$(promote)

# Enough entries that a few more leave the learner's share as it is.
for count in $(seq 100); do etcdctl put last "$count" >/dev/null; done
cluster="$cluster,m3=$(peer 3)"
start 3 existing
learner=$!
retry sh -c "./etcdctl --endpoints $(client 3) get last --consistency=s | grep -qx 100"
sleep 1
kill "$learner"
wait "$learner" || true
sleep 15
stopped=$(promote)

echo "never started:    $never"
echo "stopped for 15 s: $stopped"
echo "$never" | grep -q '^Error' && echo "$stopped" | grep -q 'promoted in cluster'
