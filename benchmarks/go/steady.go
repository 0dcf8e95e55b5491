package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// steady is the everyday load of a Kubernetes API server: a connection and a watch for each kind of object, and
// `Items` calls a second at random times, of which two in three are updates.
// The server sleeps between them, so little is batched.
func steady(j job, m *meter) {
	clients, value := j.connectAll(), j.value()
	kindPrefix := func(kind int) string { return fmt.Sprintf("/registry/kind-%02d/", kind) }
	for kind, client := range clients {
		go func() {
			for response := range client.Watch(ctx, kindPrefix(kind), clientv3.WithPrefix(), clientv3.WithPrevKV()) {
				check(response.Err())
			}
		}()
	}
	useObject := func() {
		timed, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		object := rand.IntN(j.Keys)
		kind := object % len(clients)
		k := kindPrefix(kind) + key(object)
		if rand.IntN(3) == 0 {
			must(clients[kind].Get(timed, k))
			return
		}
		always := clientv3.Compare(clientv3.ModRevision(k), ">", -1)
		must(clients[kind].Txn(timed).If(always).Then(clientv3.OpPut(k, value)).Else(clientv3.OpGet(k)).Commit())
	}
	go func() {
		for due := time.Now(); ; {
			due = due.Add(time.Duration(rand.ExpFloat64() / float64(j.Items) * float64(time.Second)))
			time.Sleep(time.Until(due))
			go m.time(useObject)
		}
	}()
	m.observe(j)
}
