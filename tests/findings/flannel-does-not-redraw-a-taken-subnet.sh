#!/bin/sh
# Flannel's `AcquireLease` has a loop for hosts that race for a subnet, but on etcd v3 the loser does not get another draw: it gets
# the error "subnet already exists", although free subnets remain and a second call succeeds.
#
# Needs Go 1.27. Builds etcd and flannel's subnet manager from their published modules; exits with 1 when this is no longer so.
set -eu
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; rm -rf "$folder"' EXIT
mkdir "$folder/etcd" "$folder/hosts"

cd "$folder/etcd"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags='-s -w' -o server go.etcd.io/etcd/server/v3
client=http://127.0.0.1:23679
./server --data-dir data --listen-client-urls "$client" --advertise-client-urls "$client" \
  --listen-peer-urls http://127.0.0.1:23680 2>server.log &
server=$!

cd "$folder/hosts"
cat >main.go <<'END'
package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/flannel-io/flannel/pkg/ip"
	"github.com/flannel-io/flannel/pkg/lease"
	"github.com/flannel-io/flannel/pkg/subnet/etcd"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, _ := clientv3.NewFromURL(os.Args[1])
	client.Put(ctx, "/net/config", `{"Network":"10.5.0.0/16","Backend":{"Type":"vxlan"}}`)
	manager, _ := etcd.NewLocalManager(ctx, &etcd.EtcdConfig{Endpoints: os.Args[1:], Prefix: "/net"}, ip.IP4Net{}, ip.IP6Net{}, 60)
	acquire := func(host int) error {
		_, err := manager.AcquireLease(ctx, &lease.LeaseAttrs{PublicIP: ip.IP4(host + 1), BackendType: "vxlan"})
		return err
	}
	first := make([]error, 60)
	var hosts sync.WaitGroup
	for host := range first {
		hosts.Go(func() { first[host] = acquire(host) })
	}
	hosts.Wait()
	for host, err := range first {
		fmt.Printf("together: %v; alone afterwards: %v\n", err, acquire(host))
	}
}
END
go mod init finding 2>/dev/null
go get github.com/flannel-io/flannel/pkg/subnet/etcd@v0.28.11 2>/dev/null
go list -m github.com/flannel-io/flannel
echo "60 hosts, 255 subnets:"
go run -trimpath . "$client" 2>hosts.log | sort | uniq -c | tee seen
grep -q 'together: subnet already exists; alone afterwards: <nil>' seen
