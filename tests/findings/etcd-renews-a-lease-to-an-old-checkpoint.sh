#!/bin/sh
# A renewal should give a lease its whole TTL. If etcd has once stored a checkpoint of the lease and is then started without the
# feature gates, each keep-alive still answers with the whole TTL, but grants only what the checkpoint had left.
#
# Needs Go 1.27. Builds etcd 3.7.4 in a temporary folder and waits five minutes for a checkpoint; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
stop() { kill "$server"; wait "$server" || true; server=; }
trap '[ -z "$server" ] || stop 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 go.etcd.io/etcd/etcdctl/v3@v3.7.4 2>/dev/null
for program in server etcdctl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./server --version | grep 'etcd Version'

client=http://127.0.0.1:32650
etcdctl() { ./etcdctl --endpoints "$client" "$@" 2>/dev/null; }
start() {
  ./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls http://127.0.0.1:32651 "$@" 2>server.log &
  server=$!
  until etcdctl get ready; do kill -0 "$server"; sleep 1; done
}

start --feature-gates=LeaseCheckpoint=true,LeaseCheckpointPersist=true
lease=$(etcdctl lease grant 400 | cut -d' ' -f2)
sleep 310
stop 2>/dev/null
start
for renewal in first second; do
  answer=$(etcdctl lease keep-alive --once "$lease" | sed 's/.*TTL(\([0-9]*\)).*/\1/')
  left=$(etcdctl lease timetolive "$lease" | sed 's/.*remaining(\([0-9]*\)s).*/\1/')
  echo "the $renewal keep-alive answers with $answer s, and $left s are left"
  [ "$answer" = 400 ] && [ "$left" -le 101 ] || exit 1
done
