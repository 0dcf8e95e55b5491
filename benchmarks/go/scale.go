package main

import (
	"log"
	"math"
	"runtime"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// idleWatches measures connecting, creating a watch on each of many keys, and then holding them.
func idleWatches(j job, m *meter) {
	m.begin()
	clients := j.connectAll()
	j.forEach(j.Items, func(i int) { m.time(func() { watch(clients[i%len(clients)], key(i)) }) })
	sleep(j.Seconds)
	m.end()
}

// connections measures the handshake and one get on each connection, and then holding them.
func connections(j job, m *meter) {
	m.begin()
	clients := make([]*clientv3.Client, j.Connections)
	j.forEach(len(clients), func(i int) { m.time(func() { clients[i] = j.connect(i) }) })
	sleep(j.Seconds)
	m.end()
	runtime.KeepAlive(clients)
}

// oneCallEach makes a client for each get, as scripts and request handlers without a shared client do.
func oneCallEach(j job, m *meter) {
	closedLoop(func(*clientv3.Client, int, string) { check(j.connect(0).Close()) })(j, m)
}

// reconnect measures many clients that connect at once, as after a failover, to a member that the callers
// keep busy with scans. Those return nothing, so that the generator has time for the connections.
func reconnect(j job, m *meter) {
	clients := j.connectAll()
	for i := range j.Callers {
		go func() {
			for {
				must(clients[i%len(clients)].Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithMinModRev(math.MaxInt64)))
			}
		}()
	}
	sleep(j.WarmupSec)
	m.begin()
	job{Callers: j.Items}.forEach(j.Items, func(i int) { m.time(func() { j.connect(i) }) })
	m.end()
}

// leases counts the client's automatic renewals. It renews after a third of the TTL, so that the measurement
// sees each lease about once.
func leases(j job, m *meter) {
	j.Seconds = max(j.Seconds, 2, float64(j.Items)/10_000)
	clients := j.connectAll()
	j.forEach(j.Items, func(i int) {
		client := clients[i%len(clients)]
		renewals := must(client.KeepAlive(ctx, must(client.Grant(ctx, int64(3*j.Seconds))).ID))
		go func() {
			for range renewals {
				m.record(1, 0)
			}
			log.Fatal("a lease expired")
		}()
	})
	m.observe(j)
}
