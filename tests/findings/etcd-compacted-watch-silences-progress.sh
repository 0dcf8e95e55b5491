#!/bin/sh
# etcd answers a watch of a compacted revision with `canceled`, so the watch seems to be over. But it stays on its stream until the
# client cancels it too, and meanwhile no progress request on that stream is answered, however healthy the other watches are.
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

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	connection := must(grpc.NewClient("127.0.0.1:23779", grpc.WithTransportCredentials(insecure.NewCredentials())))
	kv := pb.NewKVClient(connection)
	for range 3 {
		must(kv.Put(ctx, &pb.PutRequest{Key: []byte("key")}, grpc.WaitForReady(true)))
	}
	must(kv.Compact(ctx, &pb.CompactionRequest{Revision: 4}))

	stream := must(pb.NewWatchClient(connection).Watch(ctx))
	responses := make(chan *pb.WatchResponse, 100)
	go func() {
		for response, err := stream.Recv(); err == nil; response, err = stream.Recv() {
			responses <- response
		}
		close(responses)
	}()
	reports := func(when string) (count int) {
		for range 3 {
			stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
			select {
			case <-responses:
				count++
			case <-time.After(time.Second):
			}
		}
		fmt.Printf("%s: %d of 3 progress requests are answered\n", when, count)
		return count
	}

	stream.Send(create("quiet", 0))
	<-responses
	before := reports("at first")

	stream.Send(create("key", 2))
	<-responses
	ended := <-responses
	fmt.Printf("watch %d: canceled %t, compact revision %d\n", ended.WatchId, ended.Canceled, ended.CompactRevision)
	during := reports("after that")

	stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: ended.WatchId}}})
	<-responses
	after := reports("after the client has cancelled it too")

	if !ended.Canceled || before != 3 || during != 0 || after != 3 {
		log.Fatal("this is no longer so")
	}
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
