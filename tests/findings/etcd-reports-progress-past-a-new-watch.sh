#!/bin/sh
# A progress report with watch id -1 is meant to say that every watch of the stream has had all events up to its revision. If a
# watch of the past is created right after the request, etcd can confirm that watch first, then send the report, and only then the
# watch's older events. A client that takes the report as that watch's position skips them.
#
# Needs Go 1.27. Builds etcd 3.7.4 from its published modules in a temporary folder; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; chmod -R u+w "$folder"; rm -rf "$folder"' EXIT
cd "$folder"

cat >main.go <<'END'
package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func create(key string, from int64) *pb.WatchRequest {
	request := &pb.WatchCreateRequest{Key: []byte(key), StartRevision: from}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}
}

// answers returns what one stream gets until the events of its second watch.
func answers(ctx context.Context, connection *grpc.ClientConn) (seen []string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream := must(pb.NewWatchClient(connection).Watch(ctx))
	stream.Send(create("quiet", 0))
	must(stream.Recv())
	// The second report waits behind the first, which makes the order likely.
	for range 2 {
		stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	}
	stream.Send(create("key", 2))
	for {
		switch response := must(stream.Recv()); {
		case response.Created:
			seen = append(seen, "created")
		case len(response.Events) == 0:
			seen = append(seen, fmt.Sprintf("watch %d is at %d", response.WatchId, response.Header.Revision))
		default:
			return append(seen, fmt.Sprintf("event of %d", response.Events[0].Kv.ModRevision))
		}
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	connection := must(grpc.NewClient("127.0.0.1:23779", grpc.WithTransportCredentials(insecure.NewCredentials())))
	for range 2 {
		must(pb.NewKVClient(connection).Put(ctx, &pb.PutRequest{Key: []byte("key")}, grpc.WaitForReady(true)))
	}
	for try := 1; try <= 500; try++ {
		if seen := answers(ctx, connection); strings.HasSuffix(strings.Join(seen, ", "), "created, watch -1 is at 3, event of 2") {
			fmt.Printf("try %d: %q\n", try, seen)
			return
		}
	}
	log.Fatal("the report never came between the creation and the events")
}
END
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
go build -trimpath -o client .
./server --version | head -n 1

url=http://127.0.0.1:23779
./server --data-dir data --listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls http://127.0.0.1:23780 2>log &
server=$!
./client
