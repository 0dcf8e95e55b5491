#!/bin/sh
# go-zero's discov.Subscriber reads its keys again when its connection is back, which should bring it up to date. But a key whose
# value has changed meanwhile, as when a server with a fixed id comes back at another address, vanishes from Values(): the new
# value is added, and then the old one is removed by the same key. Writing the same value again does not bring it back.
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
	"io"
	"log"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/zeromicro/go-zero/core/discov"
	"github.com/zeromicro/go-zero/core/logx"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// relay carries connections from one address to another until it is cut.
func relay(from, to string) (cut func()) {
	listener := must(net.Listen("tcp", from))
	ctx, cancel := context.WithCancel(context.Background())
	var open sync.WaitGroup
	open.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far := must(net.Dial("tcp", to))
			context.AfterFunc(ctx, func() { near.Close(); far.Close() })
			go io.Copy(near, far)
			open.Go(func() { io.Copy(far, near) })
		}
	})
	return func() { listener.Close(); cancel(); open.Wait() }
}

// expect waits up to 30 s for a list, which must still be the same 3 s later.
func expect(label string, list func() []string, expected string) {
	seen := func() string { return fmt.Sprint(slices.Sorted(slices.Values(list()))) }
	for i := 0; i < 300 && seen() != expected; i++ {
		time.Sleep(100 * time.Millisecond)
	}
	time.Sleep(3 * time.Second)
	fmt.Printf("%-48s%s\n", label, seen())
	if seen() != expected {
		log.Fatal("expected ", expected)
	}
}

func main() {
	logx.Disable()
	server, door := os.Args[1], os.Args[2]
	etcd := must(clientv3.New(clientv3.Config{Endpoints: []string{server}}))
	put := func(key, value string) { must(etcd.Put(context.Background(), key, value)) }
	stored := func() (values []string) {
		for _, kv := range must(etcd.Get(context.Background(), "shop/", clientv3.WithPrefix())).Kvs {
			values = append(values, string(kv.Value))
		}
		return values
	}

	put("shop/1", "a:80")
	cut := relay(door, server)
	subscriber := must(discov.NewSubscriber([]string{door}, "shop"))
	expect("shop/1 is a:80; the subscriber has", subscriber.Values, "[a:80]")
	put("shop/1", "b:80")
	expect("shop/1 becomes b:80 while it is connected", subscriber.Values, "[b:80]")

	cut()
	time.Sleep(time.Second)
	put("shop/1", "c:80")
	put("shop/2", "new:80")
	relay(door, server)
	expect("cut off; shop/1 becomes c:80, shop/2 is added", stored, "[c:80 new:80]")
	expect("connected again, the subscriber has", subscriber.Values, "[new:80]")
	put("shop/1", "c:80")
	put("shop/3", "later:80")
	expect("shop/1 is written again, shop/3 is added", subscriber.Values, "[later:80 new:80]")
}
GO
(
  cd user
  go mod init user 2>/dev/null
  go get github.com/zeromicro/go-zero@v1.11.0 2>/dev/null
  go mod tidy 2>/dev/null
  go build -trimpath -o ../program .
  go list -m github.com/zeromicro/go-zero
)

client=http://127.0.0.1:31400
peer=http://127.0.0.1:31401
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 120 ./program "${client#http://}" 127.0.0.1:31402
