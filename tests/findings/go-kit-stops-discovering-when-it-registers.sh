#!/bin/sh
# Go kit's example for etcd v3 uses one client both to register a service and to discover others. That works only in this order:
# `Register` closes the client's watch, so an Instancer that was made earlier keeps its last list for good. It offers servers
# that have left, misses new ones, and neither reports nor logs an error.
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

	"github.com/go-kit/kit/sd"
	"github.com/go-kit/kit/sd/etcdv3"
	kitlog "github.com/go-kit/log"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect() etcdv3.Client {
	client, err := etcdv3.NewClient(context.Background(), os.Args[1:], etcdv3.ClientOptions{})
	check(err)
	return client
}

// Only the line that an Instancer writes at its start is expected.
var logger = kitlog.LoggerFunc(func(fields ...any) error {
	if len(fields) != 4 || fields[2] != "instances" {
		log.Fatal("logged: ", fields)
	}
	return nil
})

func discover(client etcdv3.Client) *etcdv3.Instancer {
	instancer, err := etcdv3.NewInstancer(client, "/shop/", logger)
	check(err)
	return instancer
}

// expect waits up to 30 s for a list, which must still be the same 3 s later.
func expect(label string, instancer *etcdv3.Instancer, expected string) {
	seen := func() string {
		events := make(chan sd.Event, 16)
		instancer.Register(events)
		defer instancer.Deregister(events)
		event := <-events
		check(event.Err)
		return fmt.Sprint(event.Instances)
	}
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
	one, other, shop := connect(), connect(), connect()
	check(one.Register(etcdv3.Service{Key: "/web/1", Value: "one:80"}))
	registeredFirst, discoveredFirst := discover(one), discover(other)

	old := etcdv3.Service{Key: "/shop/old", Value: "old:80"}
	check(shop.Register(old))
	expect("old:80 comes; the registered client has", registeredFirst, "[old:80]")
	expect("the client that is not yet registered has", discoveredFirst, "[old:80]")

	check(other.Register(etcdv3.Service{Key: "/web/2", Value: "other:80"}))
	check(shop.Deregister(old))
	check(connect().Register(etcdv3.Service{Key: "/shop/new", Value: "new:80"}))
	fmt.Println("it registers; then old:80 leaves, new:80 comes")
	expect("the client that registered first has", registeredFirst, "[new:80]")
	expect("the client that discovered first has", discoveredFirst, "[old:80]")
}
GO
(
  cd user
  go mod init user 2>/dev/null
  go get github.com/go-kit/kit@v0.13.0 go.etcd.io/etcd/client/v3@v3.7.4 2>/dev/null
  go mod tidy 2>/dev/null
  go build -trimpath -o ../program .
  go list -m github.com/go-kit/kit
)

client=http://127.0.0.1:32680
peer=http://127.0.0.1:32681
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 150 ./program "${client#http://}"
