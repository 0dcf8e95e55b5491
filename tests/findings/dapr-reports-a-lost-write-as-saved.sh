#!/bin/sh
# Dapr's state store for etcd promises that a write with an ETag fails if another came first. It reads the ETag, and compares it
# again in a transaction, but does not look at that transaction's outcome. So of writers that race with one ETag, several are told
# that they have saved, though only one has. A counter that is raised in this way loses increments without an error.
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
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"

	"github.com/dapr/components-contrib/state"
	"github.com/dapr/components-contrib/state/etcd"
	"github.com/dapr/kit/logger"
)

var (
	ctx   = context.Background()
	store = etcd.NewEtcdStateStoreV2(logger.NewLogger("finding"))
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func read(key string) (int, *string) {
	item, err := store.Get(ctx, &state.GetRequest{Key: key})
	check(err)
	number, err := strconv.Atoi(string(item.Data))
	check(err)
	return number, item.ETag
}

// save tells whether the store has accepted the ETag.
func save(key string, number int, etag *string) bool {
	options := state.SetStateOption{Concurrency: state.FirstWrite, Consistency: state.Strong}
	err := store.Set(ctx, &state.SetRequest{Key: key, Value: number, ETag: etag, Options: options})
	if mismatch := (*state.ETagError)(nil); errors.As(err, &mismatch) {
		return false
	}
	check(err)
	return true
}

// count has 400 increments accepted, and returns the counter.
func count(writers int) int {
	key := fmt.Sprint("counter", writers)
	save(key, 0, nil)
	var group sync.WaitGroup
	for range writers {
		group.Go(func() {
			for accepted := 0; accepted < 400/writers; {
				if number, etag := read(key); save(key, number+1, etag) {
					accepted++
				}
			}
		})
	}
	group.Wait()
	number, _ := read(key)
	fmt.Printf("writers: %d, increments reported as saved: 400, counter: %d\n", writers, number)
	return number
}

func main() {
	var settings state.Metadata
	settings.Properties = map[string]string{"endpoints": os.Args[1], "keyPrefixPath": "dapr"}
	check(store.Init(ctx, settings))

	save("alone", 0, nil)
	_, etag := read("alone")
	first, second := save("alone", 1, etag), save("alone", 2, etag)
	fmt.Println("one ETag, used twice in a row, is accepted:", first, second)
	if !first || second || count(1) != 400 || count(8) >= 400 {
		log.Fatal("expected that only racing writers lose increments")
	}
}
GO
(
  cd user
  go mod init user 2>/dev/null
  # With the version of gRPC that Dapr names, the build fails on Go 1.27.
  go get github.com/dapr/components-contrib@v1.18.0 google.golang.org/grpc@v1.86.0 2>/dev/null
  go mod tidy 2>/dev/null
  go build -trimpath -o ../program .
  go list -m github.com/dapr/components-contrib
)

client=http://127.0.0.1:32710
peer=http://127.0.0.1:32711
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
  --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" 2>server.log &
server=$!
curl -fs --retry 30 --retry-delay 1 --retry-connrefused "$client/health" >/dev/null

timeout 120 ./program "${client#http://}"
