#!/bin/sh
# A watch of the past should get the same events through `etcd grpc-proxy` as from a member. If somebody else already watches the
# same key there, it gets the first 1,000 revisions and then only new ones, without an error. etcd replays in batches that all have
# the store's revision in their header. The proxy takes that for the watch's position, and merges it with the one that is up to date.
#
# Needs Go 1.27. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
started=
trap '[ -z "$started" ] || kill $started 2>/dev/null; wait; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

version=v3.7.4
go mod init finding 2>/dev/null
go get "go.etcd.io/etcd/server/v3@$version" "go.etcd.io/etcd/etcdctl/v3@$version" 2>/dev/null
for program in server etcdctl; do
  go build -trimpath -ldflags='-s -w' -o "$program" "go.etcd.io/etcd/$program/v3"
done
./server --version | head -n 1

member=127.0.0.1:24179
proxy=127.0.0.1:24181
./server --data-dir data --listen-client-urls "http://$member" --advertise-client-urls "http://$member" \
  --listen-peer-urls http://127.0.0.1:24180 2>server.log &
started=$!
until ./etcdctl --endpoints "$member" get key 2>/dev/null; do sleep 1; done
./server grpc-proxy start --endpoints "$member" --listen-addr "$proxy" 2>proxy.log &
started="$started $!"
for value in $(seq 1100); do ./etcdctl --endpoints "$member" put key "$value" >/dev/null; done

replayed() { timeout 5 ./etcdctl --endpoints "$proxy" watch key --rev 1 | grep -c PUT; }
alone=$(replayed)
./etcdctl --endpoints "$proxy" watch key >/dev/null 2>&1 &
started="$started $!"
sleep 2
beside=$(replayed)
echo "1100 puts, watched from revision 1 through the proxy: $alone events"
echo "the same, beside another watch of that key:           $beside events"
[ "$alone" = 1100 ] && [ "$beside" = 1000 ]
