#!/bin/sh
# Vitess's TryLock is meant to fail at once when somebody holds the lock. On etcd 3.7 it waits for the holder, as Lock does.
# It knows a held lock by the lease of its key, which it reads with a keys-only range, and there 3.7 reports no lease.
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

	clientv3 "go.etcd.io/etcd/client/v3"
	"vitess.io/vitess/go/vt/topo/etcd2topo"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func expect(label string, seen, expected any) {
	fmt.Printf("%-48s%v\n", label, seen)
	if seen != expected {
		log.Fatal("expected ", expected)
	}
}

func main() {
	ctx := context.Background()
	etcd := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:]}))
	holder := must(etcd2topo.NewServer(os.Args[1], "/vitess"))
	other := must(etcd2topo.NewServer(os.Args[1], "/vitess"))
	must(holder.Create(ctx, "shard/Shard", []byte("x")))
	lock := must(holder.Lock(ctx, "shard", "holder"))

	leased := func(options ...clientv3.OpOption) bool {
		return must(etcd.Get(ctx, "/vitess/shard/locks/", append(options, clientv3.WithPrefix())...)).Kvs[0].Lease != 0
	}
	expect("the lock's key has a lease, in a plain range", leased(), true)
	expect("in a keys-only range", leased(clientv3.WithKeysOnly()), false)

	start := time.Now()
	time.AfterFunc(5*time.Second, func() { must(0, lock.Unlock(ctx)) })
	_, err := other.TryLock(ctx, "shard", "other")
	expect("held for 5 s more; the error of TryLock", err, nil)
	expect("it has waited for those 5 s", time.Since(start) >= 5*time.Second, true)
}
GO
(
  cd user
  go mod init user 2>/dev/null
  go get vitess.io/vitess/go/vt/topo/etcd2topo@v0.24.0 2>/dev/null
  go build -o ../program .
  go list -m vitess.io/vitess
)

client=http://127.0.0.1:31420
peer=http://127.0.0.1:31421
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 120 ./program "${client#http://}"
