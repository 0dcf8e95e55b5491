#!/bin/sh
# After a clean stop, the database of etcd 3.4 can hold the effects of entries that its applied index (`consistent_index`) does not
# cover. The index is not saved for a lease grant, the revocation of a lease without keys, a compaction or a deletion of nothing,
# so these look unapplied. A put saves it.
#
# Needs Debian 12 with current package lists, and Go. Unpacks Debian's etcd 3.4.23 and builds bbolt's tool in a temporary
# folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=3.4.23-4+b4
apt-get -qq download "etcd-server=$version" "etcd-client=$version"
for package in *.deb; do dpkg -x "$package" .; done
GOBIN=$folder go install go.etcd.io/bbolt/cmd/bbolt@v1.4.3
usr/bin/etcd --version | grep 'etcd Version'

client=http://127.0.0.1:23779
peer=http://127.0.0.1:23780
etcdctl() { usr/bin/etcdctl --endpoints "$client" "$@"; }
start() {
  usr/bin/etcd --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
    --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
  server=$!
  until etcdctl get ready 2>/dev/null; do kill -0 "$server"; sleep 1; done
}
stop() {
  kill "$server"
  wait "$server" 2>/dev/null || true
  server=
}
applied() { etcdctl endpoint status -w fields | awk '/"RaftAppliedIndex"/ { print $3 }'; }
saved() { echo $((0x$(./bbolt get --format hex data/member/snap/db meta consistent_index))); }
grant() { etcdctl lease grant 600 | awk '{ print $2 }'; }

start
etcdctl put key value
at_put=$(applied)
echo "granted $(grant)"
etcdctl lease revoke "$(grant)"
etcdctl compact 2
etcdctl del missing
at_stop=$(applied)
stop
stale=$(saved)
leases=$(./bbolt keys --format hex data/member/snap/db lease | wc -l)
echo "the put was entry $at_put; applied at the stop: $at_stop; saved: $stale; leases in the database: $leases"

start
etcdctl put key again
at_last_put=$(applied)
stop
fresh=$(saved)
echo "with a put just before the stop: applied: $at_last_put; saved: $fresh"
[ "$stale" -le "$at_put" ] && [ "$at_stop" -ge $((stale + 5)) ] && [ "$leases" -eq 1 ] && [ "$fresh" -eq "$at_last_put" ]
