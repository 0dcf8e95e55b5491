#!/bin/sh
# etcd's Go client is known not to repeat a write that has reached a server. But it judges that by the text of the error: a put
# that a server or proxy refuses with UNAVAILABLE and "there is no connection available" is sent again. With etcd's own
# "no leader", which has the same code, it is not.
#
# Needs Go 1.27. Builds a small KV server beside the published client; exits with 1 when this is no longer so.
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
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var puts atomic.Int32

type server struct{ pb.UnimplementedKVServer }

// Refuses the first put, with its value as the text.
func (server) Put(_ context.Context, request *pb.PutRequest) (*pb.PutResponse, error) {
	if puts.Add(1) == 1 {
		return nil, status.Error(codes.Unavailable, string(request.Value))
	}
	return &pb.PutResponse{}, nil
}

func main() {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	host := grpc.NewServer()
	pb.RegisterKVServer(host, server{})
	go host.Serve(listener)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, _ := clientv3.NewFromURL(listener.Addr().String())
	for _, text := range []string{"etcdserver: no leader", "there is no connection available"} {
		puts.Store(0)
		_, err := client.Put(ctx, "key", text)
		fmt.Printf("%s: %d received, error %v\n", text, puts.Load(), err)
	}
}
END
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/client/v3@v3.7.4 2>/dev/null
go list -m go.etcd.io/etcd/client/v3
seen=$(go run -trimpath . 2>client.log)
echo "$seen"
[ "$seen" = 'etcdserver: no leader: 1 received, error etcdserver: no leader
there is no connection available: 2 received, error <nil>' ]
