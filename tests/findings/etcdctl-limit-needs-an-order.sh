#!/bin/sh
# `etcdctl get --sort-by=MODIFY --limit=2` does not give the two keys that were changed longest ago, though its help says that
# the order is ascending by default: the first keys by name are taken, and then sorted. With `--order=ASCEND` it does.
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

client=http://127.0.0.1:23579
peer=http://127.0.0.1:23580
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
etcdctl() { ./etcdctl --endpoints "$client" "$@"; }
until etcdctl put ready yes 2>/dev/null; do sleep 1; done
for name in f e d c b a; do etcdctl put "job/$name" waiting >/dev/null; done

oldest() { etcdctl get --prefix job/ --keys-only --sort-by=MODIFY --limit=2 "$@" | grep . | tr '\n' ' '; }
etcdctl get --help | grep -- '--order'
echo "written in this order: f e d c b a"
by_default=$(oldest)
ascending=$(oldest --order=ASCEND)
echo "without an order:  $by_default"
echo "--order=ASCEND:    $ascending"
[ "$ascending" = 'job/f job/e ' ] && [ "$by_default" = 'job/c job/b ' ]
