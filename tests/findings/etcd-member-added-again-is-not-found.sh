#!/bin/sh
# Adding a member, removing it and adding its peer URL again fails with "member not found", if both additions fall into the same
# second: the id is derived from the URL and the time in seconds, so it is that of the removed member. A second later it works.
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
./etcdctl version

client=http://127.0.0.1:23679
peer=http://127.0.0.1:23680
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
etcdctl() { ./etcdctl --endpoints "$client" "$@"; }
until etcdctl put ready yes 2>/dev/null; do sleep 1; done
add() { etcdctl member add spare --learner --peer-urls=http://127.0.0.1:23681 2>&1 | grep -E '^(Member|Error)'; }

# Begins at the start of a second.
second=$(date +%s)
while [ "$(date +%s)" = "$second" ]; do sleep 0.01; done
first=$(add)
etcdctl member remove "$(echo "$first" | awk '{ print $2 }')" >/dev/null
again=$(add)
sleep 1
later=$(add)
echo "first:           $first"
echo "the same second: $again"
echo "a second later:  $later"
[ "$again" = 'Error: etcdserver: member not found' ] && echo "$later" | grep -q 'added as learner'
