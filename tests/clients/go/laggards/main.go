// Hundreds of watches on slow links resume from different old revisions. A gap or an error ends it with status 1.
//
//	laggards HOST:PORT
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const (
	watchers       = 400
	writers        = 20
	revisions      = 20_000
	eventsEach     = 600
	valueBytes     = 5_000
	bytesPerSecond = 300_000
)

type slowLink struct{ net.Conn }

func (link slowLink) Read(into []byte) (int, error) {
	count, err := link.Conn.Read(into)
	time.Sleep(time.Duration(count) * time.Second / bytesPerSecond)
	return count, err
}

func connect() *clientv3.Client {
	dialer := grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
		connection, err := net.Dial("tcp", os.Args[1])
		return slowLink{connection}, err
	})
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:], DialOptions: []grpc.DialOption{dialer}})
	check(err)
	return client
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	var all sync.WaitGroup
	for writer := range writers {
		all.Go(func() { write(ctx, fmt.Sprint("key/", writer)) })
	}
	all.Wait()
	for i := range int64(watchers) {
		all.Go(func() { follow(ctx, 2+i*revisions/2/watchers) })
	}
	all.Wait()
}

func write(ctx context.Context, key string) {
	client := connect()
	for range revisions / writers {
		_, err := client.Put(ctx, key, strings.Repeat("v", valueBytes))
		check(err)
	}
}

func follow(ctx context.Context, first int64) {
	client := connect()
	defer client.Close()
	next := first
	for response := range client.Watch(ctx, "key/", clientv3.WithPrefix(), clientv3.WithRev(first)) {
		check(response.Err())
		for _, event := range response.Events {
			if event.Kv.ModRevision != next {
				log.Fatalf("expected revision %d, got %d", next, event.Kv.ModRevision)
			}
			next++
		}
		if next >= first+eventsEach {
			return
		}
	}
	log.Fatalf("a watch ended at revision %d", next)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
