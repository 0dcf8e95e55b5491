#!/bin/sh
# A server that cancels a running watch says why in `cancel_reason`, and etcd's Go client has `WatchResponse.Err()` to hand that
# on. It does so only when the watch is refused at its creation. Cancelled later, the channel just closes: no response, no error.
#
# Needs Go 1.27. Builds a small Watch server beside the published client; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat >main.go <<'END'
package main

import (
	"context"
	"fmt"
	"net"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

type server struct{ pb.UnimplementedWatchServer }

func (server) Watch(stream pb.Watch_WatchServer) error {
	request, _ := stream.Recv()
	header := &pb.ResponseHeader{Revision: 1}
	if string(request.GetCreateRequest().Key) == "later" {
		stream.Send(&pb.WatchResponse{Header: header, Created: true})
		stream.Send(&pb.WatchResponse{Header: header, Canceled: true, CancelReason: "closing time"})
	} else {
		stream.Send(&pb.WatchResponse{Header: header, WatchId: -1, Created: true, Canceled: true, CancelReason: "closing time"})
	}
	<-stream.Context().Done()
	return nil
}

func main() {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	host := grpc.NewServer()
	pb.RegisterWatchServer(host, server{})
	go host.Serve(listener)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, when := range []string{"at once", "later"} {
		client, _ := clientv3.NewFromURL(listener.Addr().String())
		var told []error
		for response := range client.Watch(ctx, when) {
			told = append(told, response.Err())
		}
		fmt.Printf("cancelled %s: %v, timed out: %v\n", when, told, ctx.Err() != nil)
	}
}
END
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/client/v3@v3.7.4 2>/dev/null
go list -m go.etcd.io/etcd/client/v3
seen=$(go run -trimpath .)
echo "$seen"
[ "$seen" = 'cancelled at once: [closing time], timed out: false
cancelled later: [], timed out: false' ]
