package main

import (
	"fmt"
	"log"
	"math/rand/v2"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	pods             = "/registry/pods/"
	podsPerNamespace = 250
	updatePauseSec   = 0.005
)

func namespace(i int) string { return fmt.Sprintf("%steam-payments-production-%04d/", pods, i) }

func namespaces(keys int) int { return max(1, keys/podsPerNamespace) }

// podKey has 81 bytes. Consecutive pods lie far apart.
func podKey(i, keys int) string {
	return fmt.Sprintf("%scheckout-service-7d9f8b6c5d-%08x", namespace(i%namespaces(keys)), uint32(i)*2654435761)
}

// onPods creates the job's keys unless an earlier job has, and keeps updating them beside the calls.
func onPods(do call) func(job, *meter) {
	return func(j job, m *meter) {
		client, value := j.connect(0), j.value()
		write := func(i int) { must(client.Put(ctx, podKey(i, j.Keys), value)) }
		if must(client.Get(ctx, pods, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count == 0 {
			job{Callers: 64}.forEach(j.Keys, write)
		}
		go func() {
			for {
				write(rand.IntN(j.Keys))
				sleep(updatePauseSec)
			}
		}()
		closedLoop(do)(j, m)
	}
}

func listNamespace(client *clientv3.Client, keys int, _ string) {
	expectKeys(must(client.Get(ctx, namespace(rand.IntN(namespaces(keys))), clientv3.WithPrefix())), keys/namespaces(keys))
}

// oldestInNamespace asks what a lock or an election asks of its queue.
func oldestInNamespace(client *clientv3.Client, keys int, _ string) {
	expectKeys(must(client.Get(ctx, namespace(rand.IntN(namespaces(keys))), clientv3.WithFirstCreate()...)), 1)
}

// lastPod asks what the writer of sequential keys asks before each one.
func lastPod(client *clientv3.Client, _ int, _ string) {
	expectKeys(must(client.Get(ctx, pods, clientv3.WithLastKey()...)), 1)
}

func lowestValues(client *clientv3.Client, _ int, _ string) {
	order := clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend)
	expectKeys(must(client.Get(ctx, pods, clientv3.WithPrefix(), order, clientv3.WithLimit(10))), 10)
}

func listKeys(client *clientv3.Client, keys int, _ string) {
	expectKeys(must(client.Get(ctx, pods, clientv3.WithPrefix(), clientv3.WithKeysOnly())), keys)
}

func listInTxn(client *clientv3.Client, keys int, _ string) {
	response := must(client.Txn(ctx).Then(clientv3.OpGet(pods, clientv3.WithPrefix())).Commit())
	expectKeys((*clientv3.GetResponse)(response.Responses[0].GetResponseRange()), keys)
}

// countPast counts at the revision that created the last key.
func countPast(client *clientv3.Client, keys int, _ string) {
	expectCount(must(client.Get(ctx, pods, clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithRev(int64(keys)+1))), keys)
}

func streamAll(client *clientv3.Client, keys int, _ string) {
	received := 0
	for chunk := range must(client.GetStream(ctx, pods, clientv3.WithPrefix())) {
		check(chunk.Err())
		received += len(chunk.Kvs)
	}
	if received != keys {
		log.Fatalf("expected %d keys, got %d", keys, received)
	}
}

// keysByChange lists all keys, the last changed first.
var keysByChange = clientv3.OpGet(pods, clientv3.WithPrefix(), clientv3.WithKeysOnly(),
	clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend))

func listSortedKeys(client *clientv3.Client, keys int, _ string) {
	expectKeys(must(client.Do(ctx, keysByChange)).Get(), keys)
}

func listSortedKeysInTxn(client *clientv3.Client, keys int, _ string) {
	response := must(client.Txn(ctx).Then(keysByChange).Commit())
	expectKeys((*clientv3.GetResponse)(response.Responses[0].GetResponseRange()), keys)
}
