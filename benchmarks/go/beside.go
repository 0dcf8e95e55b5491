package main

import (
	"io"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// beside measures small calls, while as many other clients as the job has items repeat a long one.
// The server's CPU time includes the long calls.
func beside(long, small call) func(job, *meter) {
	return func(j job, m *meter) {
		for i := range j.Items {
			client := j.connect(i)
			go func() {
				for {
					long(client, j.Keys, "")
				}
			}()
		}
		closedLoop(small)(j, m)
	}
}

// scanValues reads every value and returns one, so that the generator has time for the small calls.
func scanValues(client *clientv3.Client, _ int, _ string) {
	byValue := clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend)
	expectKeys(must(client.Get(ctx, prefix, clientv3.WithPrefix(), byValue, clientv3.WithLimit(1))), 1)
}

func saveSnapshot(client *clientv3.Client, _ int, _ string) {
	file := must(client.SnapshotWithVersion(ctx)).Snapshot
	must(io.Copy(io.Discard, file))
	check(file.Close())
}
