#!/bin/sh
# Watch of kvtools/etcdv3, Valkeyrie's store for etcd, sends a key's value and then its changes. But it asks etcd for changes only
# after the caller has taken that first value, and names no revision. What is written between the return of Watch and that
# moment never arrives, so the caller stays with the old value until the next write, without an error.
#
# Needs Go 1.27. Builds etcd 3.7.4 in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
./server --version | grep 'etcd Version'

mkdir user
cat >user/main.go <<'GO'
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/kvtools/etcdv3"
	"github.com/kvtools/valkeyrie/store"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func expect(label, seen, expected string) {
	fmt.Printf("%-48s%s\n", label, seen)
	if seen != expected {
		log.Fatal("expected ", expected)
	}
}

func next(values <-chan *store.KVPair) string {
	select {
	case pair := <-values:
		return string(pair.Value)
	case <-time.After(5 * time.Second):
		return "nothing for 5 s"
	}
}

func main() {
	ctx := context.Background()
	kv := must(etcdv3.New(ctx, os.Args[1:], nil))
	put := func(value string) { must(0, kv.Put(ctx, "mode", []byte(value), nil)) }

	put("first")
	values := must(kv.Watch(ctx, "mode", nil))
	put("second")
	expect("put first, Watch, put second; the channel gives", next(values), "first")
	expect("and then", next(values), "nothing for 5 s")
	expect("Get gives", string(must(kv.Get(ctx, "mode", nil)).Value), "second")
	put("third")
	expect("put third; the channel gives", next(values), "third")
}
GO
(
  cd user
  go mod init user 2>/dev/null
  go get github.com/kvtools/etcdv3@v1.0.3 2>/dev/null
  go mod tidy 2>/dev/null
  go build -trimpath -o ../program .
  go list -m github.com/kvtools/etcdv3
)

client=http://127.0.0.1:31410
peer=http://127.0.0.1:31411
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 120 ./program "${client#http://}"
