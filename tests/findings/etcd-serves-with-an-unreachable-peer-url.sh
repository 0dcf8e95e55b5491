#!/bin/sh
# A member whose advertised peer URL leads nowhere still takes writes and linearizable reads, and `endpoint health` calls it
# healthy. Its peers' messages reach it on the connections that it has opened itself, so a wrong URL can go unnoticed.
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

client() { echo "http://127.0.0.1:2371$1"; }
peer() { echo "http://127.0.0.1:2372$1"; }
start() {
  ./server --name "m$1" --listen-client-urls "$(client "$1")" --advertise-client-urls "$(client "$1")" --listen-peer-urls "$2" \
    --initial-advertise-peer-urls "$(peer "$1")" --initial-cluster "m1=$(peer 1),m2=$(peer 2),m3=$(peer 3)" 2>"m$1.log" &
  servers="$servers $!"
}
at() {
  member=$1
  shift
  ./etcdctl --endpoints "$(client "$member")" --dial-timeout 30s --command-timeout 30s "$@"
}

start 1 "$(peer 1)"
start 2 "$(peer 2)"
at 1 put key first >/dev/null
# It listens on another port than it advertises.
start 3 "$(peer 9)"
health=$(at 3 endpoint health 2>&1)
at 3 put key second >/dev/null
value=$(at 3 get key --print-value-only)

echo "health of m3:           $health"
echo "written and read at m3: $value"
echo "$health" | grep -q 'is healthy' && [ "$value" = second ]
