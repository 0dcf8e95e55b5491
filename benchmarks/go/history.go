package main

import (
	"context"
	"log"
	"math/rand/v2"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// resumeWatch watches one key from the start of the history, until its event arrives.
func resumeWatch(client *clientv3.Client, keys int, _ string) {
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	response := <-client.Watch(watching, key(rand.IntN(keys)), clientv3.WithRev(1))
	check(response.Err())
	if len(response.Events) != 1 {
		log.Fatalf("expected one event, got %d", len(response.Events))
	}
}

// replayHistory watches all keys from the start of the history, until each one's event has arrived.
func replayHistory(client *clientv3.Client, keys int, _ string) {
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	receiveEvents(client.Watch(watching, prefix, clientv3.WithPrefix(), clientv3.WithRev(1)), keys)
}

// countDeleted deletes the job's keys and creates them again, Items times, and then deletes them for good.
// Its calls count them as they were at first.
func countDeleted(j job, m *meter) {
	client := j.connect(0)
	deleteKeys := func() int64 { return must(client.Delete(ctx, prefix, clientv3.WithPrefix())).Header.Revision }
	before := deleteKeys() - 1
	for range j.Items {
		j.forEach(j.Keys, func(i int) { must(client.Put(ctx, key(i), "")) })
		deleteKeys()
	}
	closedLoop(func(client *clientv3.Client, keys int, _ string) {
		expectCount(must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithRev(before))), keys)
	})(j, m)
}

// listSurvivors deletes the job's keys except every 500th, and compacts. Its calls list the keys that are left.
func listSurvivors(j job, m *meter) {
	const step = 500
	client := j.connect(0)
	var revision int64
	for i := 0; i < j.Keys; i += step {
		revision = must(client.Delete(ctx, key(i+1), clientv3.WithRange(key(i+step)))).Header.Revision
	}
	must(client.Compact(ctx, revision, clientv3.WithCompactPhysical()))
	closedLoop(func(client *clientv3.Client, keys int, _ string) {
		expectKeys(must(client.Get(ctx, key(0), clientv3.WithRange(key(keys)), clientv3.WithKeysOnly())), keys/step)
	})(j, m)
}

// overwritten puts each key Items times. Its calls list the keys as they were halfway.
func overwritten(options ...clientv3.OpOption) func(job, *meter) {
	return func(j job, m *meter) {
		client, value := j.connect(0), j.value()
		putRounds := func(rounds int) {
			job{Callers: 64}.forEach(rounds*j.Keys, func(i int) { must(client.Put(ctx, key(i%j.Keys), value)) })
		}
		putRounds(j.Items / 2)
		halfway := must(client.Get(ctx, key(0))).Header.Revision
		putRounds(j.Items / 2)
		past := append(options, clientv3.WithPrefix(), clientv3.WithRev(halfway))
		closedLoop(func(client *clientv3.Client, keys int, _ string) {
			expectCount(must(client.Get(ctx, prefix, past...)), keys)
		})(j, m)
	}
}

func hashHistory(client *clientv3.Client, _ int, _ string) {
	must(client.HashKV(ctx, client.Endpoints()[0], 0))
}

func hashFile(client *clientv3.Client, _ int, _ string) {
	must(clientv3.RetryMaintenanceClient(client, client.ActiveConnection()).Hash(ctx, nil))
}
