#!/bin/sh
# With a password, etcd's Go client logs in before it opens or resumes a watch stream. If that login gets UNAVAILABLE, it tries
# again, unless the text is one that etcd really sends, such as "leader changed". Then the watch ends for good.
#
# Needs Go 1.27. Builds a small server beside the published client; exits with 1 when this is no longer so.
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
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

type server struct {
	pb.UnimplementedAuthServer
	pb.UnimplementedWatchServer
	refusal chan string
}

func (s server) Authenticate(context.Context, *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	select {
	case text := <-s.refusal:
		return nil, status.Error(codes.Unavailable, text)
	default:
		return &pb.AuthenticateResponse{Token: "token"}, nil
	}
}

func (server) Watch(stream pb.Watch_WatchServer) error {
	stream.Recv()
	stream.Send(&pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 1}, Created: true})
	<-stream.Context().Done()
	return nil
}

func main() {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	host, service := grpc.NewServer(), server{refusal: make(chan string, 1)}
	pb.RegisterAuthServer(host, service)
	pb.RegisterWatchServer(host, service)
	go host.Serve(listener)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	config := clientv3.Config{Endpoints: []string{listener.Addr().String()}, Username: "user", Password: "word", Logger: zap.NewNop()}
	for _, text := range []string{"back in a moment", "etcdserver: leader changed"} {
		client, _ := clientv3.New(config)
		service.refusal <- text
		response := <-client.Watch(ctx, "key", clientv3.WithCreatedNotify())
		fmt.Printf("one login refused with %q: watching %v, error %v\n", text, response.Created, response.Err())
	}
}
END
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/client/v3@v3.7.4 2>/dev/null
go list -m go.etcd.io/etcd/client/v3
seen=$(go run -trimpath .)
echo "$seen"
[ "$seen" = 'one login refused with "back in a moment": watching true, error <nil>
one login refused with "etcdserver: leader changed": watching false, error etcdserver: leader changed' ]
