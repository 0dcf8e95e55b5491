// The load generator that uses etcd's own Go client, with its default settings.
//
// It takes one job as JSON in its first argument (see ../src/go-generator.ts), prints "measuring" when the
// measurement begins, and a line of JSON when it ends. Any failed call ends the program with status 1.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type job struct {
	Workload    string
	Endpoints   []string
	CA          string
	User        string
	Identity    *identity
	Root        *identity
	InTurns     bool
	Connections int
	Callers     int
	Keys        int
	ValueBytes  int
	Items       int
	WarmupSec   float64
	Seconds     float64
}

// An identity is a client's certificate and its key, as PEM.
type identity struct{ Cert, Key string }

var workloads = map[string]func(job, *meter){
	"put":          closedLoop(put),
	"get":          closedLoop(get),
	"timed-get":    closedLoop(timedGet),
	"txn":          closedLoop(compareAndPut),
	"conflict":     closedLoop(conflict),
	"range":        closedLoop(rangeOf(100)),
	"short-ranges": closedLoop(shortRanges),
	"mixed":        closedLoop(mixed),
	"queue":        closedLoop(useQueue),
	"scrape":       closedLoop(scrape),
	"health":       closedLoop(checkHealth),
	"json-get":     closedLoop(getAsJSON),
	"one-call":     oneCallEach,
	"lock":         contend,
	"renew":        renew,
	"delete":       deleteAll(plainDelete()),
	"delete-prev":  deleteAll(plainDelete(clientv3.WithPrevKV())),
	"delete-txn":   deleteAll(deleteInTxn),
	"list":         onPods(listNamespace),
	"list-oldest":  onPods(oldestInNamespace),
	"list-last":    onPods(lastPod),
	"list-lowest":  onPods(lowestValues),
	"list-keys":    onPods(listKeys),
	"list-count":   onPods(countPast),
	"list-txn":     onPods(listInTxn),
	"list-stream":  onPods(streamAll),
	"resume":       closedLoop(resumeWatch),
	"replay":       closedLoop(replayHistory),
	"count-gone":   countDeleted,
	"aged":         putIntoAged,
	"steady":       steady,
	"production":   production,
	"put-and-read": putAndRead,
	"fan-out":      fanOut,
	"idle-watches": idleWatches,
	"leases":       leases,
	"flood":        flood,
	"survivors":    listSurvivors,
	"connections":  connections,
	"reconnect":    reconnect,

	"list-past":       overwritten(),
	"list-past-keys":  overwritten(clientv3.WithKeysOnly()),
	"list-past-count": overwritten(clientv3.WithCountOnly()),
	"list-lease":      leaseKeys,
	"hash-kv":         closedLoop(hashHistory),
	"hash":            closedLoop(hashFile),
	"empty-gets":      closedLoop(onEmptyPrefixes(clientv3.OpGet)),
	"empty-deletes":   closedLoop(onEmptyPrefixes(clientv3.OpDelete)),
	"prefix-compares": closedLoop(comparePrefixes),
	"untaken-delete":  closedLoop(spareAll),
	"long-keys":       closedLoop(cycleLongKeys),
	"list-leases":     listLeases,
	"list-sorted":     onPods(listSortedKeys),
	"list-sorted-txn": onPods(listSortedKeysInTxn),

	"paced-get":      paced(get),
	"paced-put":      paced(put),
	"lists-and-puts": listsAndLargePuts,

	"get-beside-scans":   beside(scanValues, get),
	"put-beside-scans":   beside(scanValues, put),
	"get-beside-saves":   beside(saveSnapshot, get),
	"put-beside-saves":   beside(saveSnapshot, put),
	"get-beside-scrapes": beside(scrape, get),
}

var ctx = context.Background()

func main() {
	// The generator shares the machine with the server, so trade its memory for its CPU time.
	debug.SetGCPercent(400)
	var j job
	check(json.Unmarshal([]byte(os.Args[1]), &j))
	workload, known := workloads[j.Workload]
	if !known {
		log.Fatalf("there is no workload %q", j.Workload)
	}
	go workload(j, &meter{})
	// The connections stay open until the caller has sampled the server.
	must(io.Copy(io.Discard, os.Stdin))
}

func (j job) connect(i int) *clientv3.Client {
	config := clientv3.Config{Endpoints: []string{j.Endpoints[i%len(j.Endpoints)]}, Logger: zap.NewNop()}
	config.Username, config.Password = j.User, j.User
	if j.CA != "" {
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM([]byte(j.CA))
	}
	if j.Identity != nil {
		config.TLS.Certificates = []tls.Certificate{must(tls.X509KeyPair([]byte(j.Identity.Cert), []byte(j.Identity.Key)))}
	}
	client := must(clientv3.New(config))
	must(client.Get(ctx, key(0)))
	return client
}

func (j job) connectAll() []*clientv3.Client {
	clients := make([]*clientv3.Client, j.Connections)
	j.forEach(len(clients), func(i int) { clients[i] = j.connect(i) })
	return clients
}

// forEach runs do(0) to do(count-1) on the job's callers and waits for them.
func (j job) forEach(count int, do func(i int)) {
	var next atomic.Int64
	var callers sync.WaitGroup
	for range j.Callers {
		callers.Go(func() {
			for i := int(next.Add(1)); i <= count; i = int(next.Add(1)) {
				do(i - 1)
			}
		})
	}
	callers.Wait()
}

const prefix = "bench/"

func key(i int) string { return fmt.Sprintf("%s%08x", prefix, i) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
