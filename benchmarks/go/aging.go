package main

import (
	"math/rand/v2"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// putIntoAged overwrites random keys in rounds, each of which compacts the one before, as Kubernetes does.
// It measures one round, after Items of them have scattered the store's free space.
// Values vary around the job's size, and one in a hundred is ten times as large.
func putIntoAged(j job, m *meter) {
	client, largest := j.connect(0), strings.Repeat(j.value(), 15)
	putVaried := func(i int) int64 {
		bytes := j.ValueBytes/2 + rand.IntN(j.ValueBytes)
		if rand.IntN(100) == 0 {
			bytes *= 10
		}
		return must(client.Put(ctx, key(i), largest[:bytes])).Header.Revision
	}
	round := func() {
		before := putVaried(0)
		j.forEach(j.Keys/2, func(int) { m.time(func() { putVaried(rand.IntN(j.Keys)) }) })
		must(client.Compact(ctx, before, clientv3.WithCompactPhysical()))
	}
	j.forEach(j.Keys, func(i int) { putVaried(i) })
	for range j.Items {
		round()
	}
	m.begin()
	round()
	m.end()
}
