package main

import (
	"log"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	choreEvery    = 4 * time.Second
	listedObjects = 2000
	pageObjects   = 500
)

// production is the load of a control plane. Each caller updates objects of its own by compare-and-put, without a
// break or at `Items` writes a second in all. Each member has a watcher, and lists and compactions go on beside them.
func production(j job, m *meter) {
	clients, value := j.connectAll(), j.value()
	for member := range j.Endpoints {
		go expectEveryRevision(watch(j.connect(member), prefix, clientv3.WithPrefix(), clientv3.WithPrevKV()))
	}
	go listAndCompact(j)
	for caller := range j.Callers {
		client, revisions := clients[caller%len(clients)], make([]int64, j.Keys/j.Callers)
		update := func() {
			own := rand.IntN(len(revisions))
			revisions[own] = updateObject(client, key(own*j.Callers+caller), revisions[own], value)
		}
		go func() {
			for j.Items == 0 {
				m.time(update)
			}
			// Latency counts from when a write was due, so a stall counts for every write that it delayed.
			meanGap := float64(j.Callers) / float64(j.Items) * float64(time.Second)
			for due := time.Now(); ; {
				due = due.Add(time.Duration((0.5 + rand.Float64()) * meanGap))
				time.Sleep(time.Until(due))
				update()
				m.record(1, time.Since(due))
			}
		}()
	}
	m.observe(j)
}

// updateObject returns the object's new revision.
func updateObject(client *clientv3.Client, k string, revision int64, value string) int64 {
	unchanged := clientv3.Compare(clientv3.ModRevision(k), "=", revision)
	response := must(client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(k, value)).Else(clientv3.OpGet(k)).Commit())
	if !response.Succeeded {
		log.Fatalf("%s has changed since revision %d", k, revision)
	}
	return response.Header.Revision
}

// expectEveryRevision ends the program if the watcher misses an event, or falls behind the compactions.
func expectEveryRevision(responses clientv3.WatchChan) {
	var revision int64
	for response := range responses {
		check(response.Err())
		for _, event := range response.Events {
			if revision != 0 && event.Kv.ModRevision != revision+1 {
				log.Fatalf("revision %d followed %d", event.Kv.ModRevision, revision)
			}
			revision = event.Kv.ModRevision
		}
	}
	log.Fatal("a watch ended")
}

// listAndCompact asks the members in turn for a paged list, and then compacts up to the list before it.
func listAndCompact(j job) {
	period := choreEvery
	if j.InTurns {
		period *= 2
	}
	j.Identity = j.Root
	var clients []*clientv3.Client
	for member := range j.Endpoints {
		clients = append(clients, j.connect(member))
	}
	var round int
	var earlier int64
	for range time.Tick(period) {
		client := clients[round%len(clients)]
		revision := listInPages(client)
		if earlier != 0 {
			must(client.Compact(ctx, earlier))
		}
		round, earlier = round+1, revision
	}
}

// listInPages returns the revision of the list.
func listInPages(client *clientv3.Client) (revision int64) {
	from, end := prefix, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix))
	for range listedObjects / pageObjects {
		page := must(client.Get(ctx, from, end, clientv3.WithLimit(pageObjects), clientv3.WithRev(revision)))
		if revision == 0 {
			revision = page.Header.Revision
		}
		if !page.More {
			break
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
	return revision
}
