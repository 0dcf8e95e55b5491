package main

import (
	"context"
	cryptorand "crypto/rand"
	"log"
	"math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// A call is one request on a random one of `keys` keys.
type call func(client *clientv3.Client, keys int, value string)

func put(client *clientv3.Client, keys int, value string) {
	must(client.Put(ctx, key(rand.IntN(keys)), value))
}

func get(client *clientv3.Client, keys int, _ string) {
	expectKeys(must(client.Get(ctx, key(rand.IntN(keys)))), 1)
}

// timedGet has a deadline, as most calls in production do. No two of them then have the same header block.
func timedGet(client *clientv3.Client, keys int, _ string) {
	timed, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	expectKeys(must(client.Get(timed, key(rand.IntN(keys)))), 1)
}

func rangeOf(length int) call {
	return func(client *clientv3.Client, keys int, _ string) {
		from := rand.IntN(keys - length)
		expectKeys(must(client.Get(ctx, key(from), clientv3.WithRange(key(from+length)))), length)
	}
}

// shortRanges is three ranges of two keys for each put.
func shortRanges(client *clientv3.Client, keys int, value string) {
	if rand.IntN(4) == 0 {
		put(client, keys, value)
	} else {
		rangeOf(2)(client, keys, value)
	}
}

func compareAndPut(client *clientv3.Client, keys int, value string) {
	k := key(rand.IntN(keys))
	exists := clientv3.Compare(clientv3.Version(k), ">", 0)
	must(client.Txn(ctx).If(exists).Then(clientv3.OpPut(k, value)).Else(clientv3.OpGet(k)).Commit())
}

// conflict is an update that has lost a race, and gets the present value instead.
func conflict(client *clientv3.Client, keys int, _ string) {
	k := key(rand.IntN(keys))
	unchanged := clientv3.Compare(clientv3.ModRevision(k), "=", 1)
	response := must(client.Txn(ctx).If(unchanged).Then(clientv3.OpDelete(k)).Else(clientv3.OpGet(k)).Commit())
	expectKeys((*clientv3.GetResponse)(response.Responses[0].GetResponseRange()), 1)
}

func mixed(client *clientv3.Client, keys int, value string) {
	[]call{put, get}[rand.IntN(2)](client, keys, value)
}

func expectKeys(response *clientv3.GetResponse, count int) {
	if len(response.Kvs) != count {
		log.Fatalf("expected %d keys, got %d", count, len(response.Kvs))
	}
}

func expectCount(response *clientv3.GetResponse, count int) {
	if int(response.Count) != count {
		log.Fatalf("expected a count of %d, got %d", count, response.Count)
	}
}

func (j job) value() string {
	bytes := make([]byte, j.ValueBytes)
	must(cryptorand.Read(bytes))
	return string(bytes)
}

// closedLoop keeps one call open for each caller.
func closedLoop(do call) func(job, *meter) {
	return func(j job, m *meter) {
		clients, value := j.connectAll(), j.value()
		for i := range j.Callers {
			go func() {
				for {
					m.time(func() { do(clients[i%len(clients)], j.Keys, value) })
				}
			}()
		}
		m.observe(j)
	}
}

// putAndRead gives every server the same amount of work, so that their memory can be compared: a put and a
// get for each key, and a range for every tenth. If the job has watchers, every 20th key is then put again for them.
func putAndRead(j job, m *meter) {
	clients, value := j.connectAll(), j.value()
	repeat := func(count int, do func(client *clientv3.Client, i int)) {
		j.forEach(count, func(i int) { m.time(func() { do(clients[i%len(clients)], i) }) })
	}
	m.begin()
	repeat(j.Keys, func(client *clientv3.Client, i int) { must(client.Put(ctx, key(i), value)) })
	repeat(j.Keys, func(client *clientv3.Client, _ int) { get(client, j.Keys, value) })
	repeat(j.Keys/10, func(client *clientv3.Client, _ int) { rangeOf(100)(client, j.Keys, value) })
	if j.Items > 0 {
		watchers := j.awaitEvents(clients, j.Keys/20)
		repeat(j.Keys/20, func(client *clientv3.Client, i int) { must(client.Put(ctx, key(20*i), value)) })
		watchers.Wait()
	}
	m.end()
}
