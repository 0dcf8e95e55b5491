package main

import (
	"encoding/binary"
	"log"
	"math/rand/v2"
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
				m.record(len(response.Events), delayOf(response, epoch))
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
				put(clients[i%len(clients)], j.Keys, stamp(epoch)+padding)
			}
		}()
	}
	m.observe(j)
}

// flood counts the events that one watcher receives with their previous values, while callers that do not wait for it
// put a hundred keys at a time.
func flood(j job, m *meter) {
	clients, padding, epoch := j.connectAll(), j.value()[8:], time.Now()
	responses := watch(j.connect(0), prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
	go func() {
		for response := range responses {
			check(response.Err())
			m.record(len(response.Events), delayOf(response, epoch))
		}
		log.Fatal("a watch ended")
	}()
	for i := range j.Callers {
		go func() {
			puts := make([]clientv3.Op, 100)
			for {
				from, value := rand.IntN(j.Keys-len(puts)), stamp(epoch)+padding
				for n := range puts {
					puts[n] = clientv3.OpPut(key(from+n), value)
				}
				must(clients[i%len(clients)].Txn(ctx).Then(puts...).Commit())
			}
		}()
	}
	m.observe(j)
}

// stamp is the time since epoch, in the eight bytes with which a value begins.
func stamp(epoch time.Time) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(time.Since(epoch))))
}

// delayOf is the time since the stamp of the oldest event.
func delayOf(response clientv3.WatchResponse, epoch time.Time) time.Duration {
	return time.Since(epoch) - time.Duration(binary.BigEndian.Uint64(response.Events[0].Kv.Value))
}
