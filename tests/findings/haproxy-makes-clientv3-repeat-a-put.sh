#!/bin/sh
# etcd's Go client does not repeat a put that may have reached a server. Behind HAProxy with `on-marked-down shutdown-sessions`
# it does: when the server of an open call fails its health check, the put arrives at the next server too, and the caller sees
# one success. Without that option it arrives once.
#
# Needs Go 1.27 and Debian 12. Builds two small KV servers beside the published client; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

apt-get download -qq 'haproxy=2.6.12-*' 'liblua5.3-0' 'libopentracing-c-wrapper0' 'libopentracing1' 2>/dev/null
for package in *.deb; do dpkg-deb -x "$package" root; done
LD_LIBRARY_PATH=$(echo "$folder"/root/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH
root/usr/sbin/haproxy -v | head -n 1

cat >main.go <<'END'
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const config = `defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen kv
  bind 127.0.0.1:32750 proto h2
  server first %s proto h2 check port %d inter 100ms fall 1 %s
  server second %s proto h2 backup
`

type server struct {
	pb.UnimplementedKVServer
	onPut func()
}

func (s server) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	s.onPut()
	return &pb.PutResponse{}, nil
}

func listen() net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	return listener
}

func serve(onPut func()) net.Addr {
	listener, host := listen(), grpc.NewServer()
	pb.RegisterKVServer(host, server{onPut: onPut})
	go host.Serve(listener)
	return listener.Addr()
}

func try(option string) {
	var puts atomic.Int32
	health := listen()
	// The first server turns unhealthy while it has the put, and answers late.
	first := serve(func() { puts.Add(1); health.Close(); time.Sleep(3 * time.Second) })
	second := serve(func() { puts.Add(1) })
	os.WriteFile("haproxy.cfg", fmt.Appendf(nil, config, first, health.Addr().(*net.TCPAddr).Port, option, second), 0o600)
	proxy := exec.Command("root/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg")
	if err := proxy.Start(); err != nil {
		panic(err)
	}
	defer proxy.Wait()
	defer proxy.Process.Kill()

	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	client, _ := clientv3.NewFromURL("127.0.0.1:32750")
	defer client.Close()
	_, err := client.Put(ctx, "key", "value")
	fmt.Printf("%q: %d received, error %v\n", option, puts.Load(), err)
}

func main() {
	try("")
	try("on-marked-down shutdown-sessions")
}
END
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/client/v3@v3.7.4 2>/dev/null
go list -m go.etcd.io/etcd/client/v3
seen=$(go run -trimpath . 2>client.log)
echo "$seen"
[ "$seen" = '"": 1 received, error <nil>
"on-marked-down shutdown-sessions": 2 received, error <nil>' ]
