// Hundreds of large calls at once, of one kind after another. The first error or wrong value ends it with status 1.
//
//	bursts HOST:PORT
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	connections = 40
	callers     = 400
	largeBytes  = 1_000_000
	listedBytes = 1_000
	itemsEach   = 5
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	clients := make([]*clientv3.Client, connections)
	for i := range clients {
		clients[i] = must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:]}))
	}
	burst := func(call func(client *clientv3.Client, name string)) {
		var all sync.WaitGroup
		for i := range callers {
			all.Go(func() { call(clients[i%connections], fmt.Sprintf("%04d", i)) })
		}
		all.Wait()
	}

	burst(func(client *clientv3.Client, name string) {
		must(client.Put(ctx, "large/"+name, valueOf("large/"+name, largeBytes)))
		for i := range itemsEach {
			key := fmt.Sprint("items/", name, i)
			must(client.Put(ctx, key, valueOf(key, listedBytes)))
		}
	})
	burst(func(client *clientv3.Client, name string) {
		expect(must(client.Get(ctx, "large/"+name)), 1, largeBytes)
	})
	burst(func(client *clientv3.Client, _ string) {
		order := clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend)
		expect(must(client.Get(ctx, "items/", clientv3.WithPrefix(), order)), callers*itemsEach, listedBytes)
	})
}

func valueOf(key string, bytes int) string { return strings.Repeat(key, bytes/len(key)) }

func expect(response *clientv3.GetResponse, count, bytes int) {
	if len(response.Kvs) != count {
		log.Fatalf("expected %d keys, got %d", count, len(response.Kvs))
	}
	for _, kv := range response.Kvs {
		if string(kv.Value) != valueOf(string(kv.Key), bytes) {
			log.Fatalf("%s has a wrong value", kv.Key)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
