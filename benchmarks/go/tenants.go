package main

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// paced begins as many calls a second as the job has items, whether or not the earlier ones have ended.
func paced(small call) func(job, *meter) {
	return func(j job, m *meter) {
		client := j.connect(0)
		value := strings.Repeat("v", j.ValueBytes)
		go func() {
			for range time.Tick(time.Second / time.Duration(j.Items)) {
				go m.time(func() { small(client, j.Keys, value) })
			}
		}()
		m.observe(j)
	}
}

// listsAndLargePuts floods a member. Half of the callers list as many keys as the job has items, and the others put.
func listsAndLargePuts(j job, m *meter) {
	clients := j.connectAll()
	value := strings.Repeat("v", j.ValueBytes)
	largePut := func(client *clientv3.Client, _ int, value string) {
		must(client.Put(ctx, fmt.Sprintf("large/%d", rand.IntN(100)), value))
	}
	for i := range j.Callers {
		long := []call{rangeOf(j.Items), largePut}[i%2]
		go func() {
			for {
				m.time(func() { long(clients[i%len(clients)], j.Keys, value) })
			}
		}()
	}
	m.observe(j)
}
