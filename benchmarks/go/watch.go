package main

import (
	"encoding/binary"
	"log"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Writers wait when the average watcher is this many puts behind. The client buffers without limit.
const maxLagPuts = 256

func watch(client *clientv3.Client, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	responses := client.Watch(ctx, key, append(options, clientv3.WithCreatedNotify())...)
	if first := <-responses; !first.Created {
		log.Fatalf("a watch was not created: %v", first.Err())
	}
	return responses
}

func receiveEvents(responses clientv3.WatchChan, count int) {
	for response := range responses {
		check(response.Err())
		if count -= len(response.Events); count <= 0 {
			return
		}
	}
	log.Fatal("a watch ended")
}

// awaitEvents creates the job's watchers. Each is done when it has received `count` events.
func (j job) awaitEvents(clients []*clientv3.Client, count int) *sync.WaitGroup {
	var watchers sync.WaitGroup
	j.forEach(j.Items, func(i int) {
		responses := watch(clients[i%len(clients)], prefix, clientv3.WithPrefix())
		watchers.Go(func() { receiveEvents(responses, count) })
	})
	return &watchers
}

// fanOut counts the events that watchers of one prefix receive while the callers put as fast as they can.
// A value begins with the time of its put, and a response's events all count with the oldest one's latency.
func fanOut(j job, m *meter) {
	clients, padding, epoch := j.connectAll(), j.value()[8:], time.Now()
	var puts, events atomic.Int64
	j.forEach(j.Items, func(i int) {
		responses := watch(clients[i%len(clients)], prefix, clientv3.WithPrefix())
		go func() {
			var revision int64
			for response := range responses {
				check(response.Err())
				for _, event := range response.Events {
					if revision != 0 && event.Kv.ModRevision != revision+1 {
						log.Fatalf("revision %d followed %d", event.Kv.ModRevision, revision)
					}
					revision = event.Kv.ModRevision
				}
				sent := time.Duration(binary.BigEndian.Uint64(response.Events[0].Kv.Value))
				m.record(len(response.Events), time.Since(epoch)-sent)
				events.Add(int64(len(response.Events)))
			}
			log.Fatal("a watch ended")
		}()
	})
	for i := range j.Callers {
		go func() {
			for {
				for next := puts.Add(1); next-events.Load()/int64(j.Items) > maxLagPuts; {
					time.Sleep(time.Millisecond)
				}
				now := binary.BigEndian.AppendUint64(nil, uint64(time.Since(epoch)))
				put(clients[i%len(clients)], j.Keys, string(now)+padding)
			}
		}()
	}
	m.observe(j)
}
