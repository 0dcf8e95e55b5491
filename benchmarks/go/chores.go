// What coordination and monitoring ask of a server, besides gets and puts.
package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var queued atomic.Int64

// useQueue appends an item, finds the first, and removes its own. Deleted keys pile up in front.
func useQueue(client *clientv3.Client, _ int, value string) {
	item := "queue/" + key(int(queued.Add(1)))
	must(client.Put(ctx, item, value))
	expectKeys(must(client.Get(ctx, "queue/", clientv3.WithFirstKey()...)), 1)
	must(client.Delete(ctx, item))
}

// contend has all callers take turns at one lock.
func contend(j job, m *meter) {
	clients := j.connectAll()
	mutexes := make(chan *concurrency.Mutex, j.Callers)
	for i := range j.Callers {
		mutexes <- concurrency.NewMutex(must(concurrency.NewSession(clients[i%len(clients)])), "lock")
	}
	closedLoop(func(*clientv3.Client, int, string) {
		mutex := <-mutexes
		check(mutex.Lock(ctx))
		check(mutex.Unlock(ctx))
		mutexes <- mutex
	})(j, m)
}

// renew has each caller wait for one renewal before it asks for the next.
func renew(j job, m *meter) {
	lease := must(j.connectAll()[0].Grant(ctx, 60)).ID
	closedLoop(func(client *clientv3.Client, _ int, _ string) {
		must(client.KeepAliveOnce(ctx, lease))
	})(j, m)
}

// deleteAll counts the keys of one delete, which lasts until the next put is answered and the watchers have it.
func deleteAll(remove func(*clientv3.Client) int64) func(job, *meter) {
	return func(j job, m *meter) {
		clients := j.connectAll()
		watchers := j.awaitEvents(clients, j.Keys)
		sleep(j.WarmupSec)
		m.begin()
		began := time.Now()
		deleted := remove(clients[0])
		must(clients[0].Put(ctx, "deleted", ""))
		watchers.Wait()
		m.record(int(deleted), time.Since(began))
		m.end()
	}
}

func plainDelete(options ...clientv3.OpOption) func(*clientv3.Client) int64 {
	return func(client *clientv3.Client) int64 {
		return must(client.Delete(ctx, prefix, append(options, clientv3.WithPrefix())...)).Deleted
	}
}

// deleteInTxn compares all keys and puts another before it deletes them.
func deleteInTxn(client *clientv3.Client) int64 {
	exist := clientv3.Compare(clientv3.Version(prefix), ">", 0).WithPrefix()
	txn := client.Txn(ctx).If(exist).Then(clientv3.OpPut("deleting", ""), clientv3.OpDelete(prefix, clientv3.WithPrefix()))
	return must(txn.Commit()).Responses[1].GetResponseDeleteRange().Deleted
}

// Otherwise etcd would also pay for compressing.
var scraper = http.Client{Transport: &http.Transport{DisableCompression: true}}

func scrape(client *clientv3.Client, _ int, _ string) {
	fetch(&scraper, client.Endpoints()[0], "/metrics")
}

// As load balancers and the kubelet do, it opens a connection for each check.
var prober = http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func checkHealth(client *clientv3.Client, _ int, _ string) {
	fetch(&prober, client.Endpoints()[0], "/health")
}

var gateway = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}

// getAsJSON reads a key through the gateway, as Patroni and APISIX do.
func getAsJSON(client *clientv3.Client, keys int, _ string) {
	request := must(json.Marshal(map[string][]byte{"key": []byte(key(rand.IntN(keys)))}))
	url := "http://" + client.Endpoints()[0] + "/v3/kv/range"
	expectOK(must(gateway.Post(url, "application/json", bytes.NewReader(request))))
}

func fetch(client *http.Client, endpoint, path string) {
	expectOK(must(client.Get("http://" + endpoint + path)))
}

func expectOK(response *http.Response) {
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s answered %s", response.Request.URL.Path, response.Status)
	}
	must(io.Copy(io.Discard, response.Body))
}

// onEmptyPrefixes is a transaction of 100 operations, each on the children of a key that has none.
func onEmptyPrefixes(operation func(string, ...clientv3.OpOption) clientv3.Op) call {
	return func(client *clientv3.Client, keys int, _ string) {
		operations := make([]clientv3.Op, 100)
		for i := range operations {
			operations[i] = operation(key(rand.IntN(keys))+"/", clientv3.WithPrefix())
		}
		must(client.Txn(ctx).Then(operations...).Commit())
	}
}

// leaseKeys puts the job's keys with one lease. Its calls ask the lease for them.
func leaseKeys(j job, m *meter) {
	client := j.connect(0)
	lease := must(client.Grant(ctx, 3600)).ID
	job{Callers: 64}.forEach(j.Keys, func(i int) { must(client.Put(ctx, key(i), "", clientv3.WithLease(lease))) })
	closedLoop(func(client *clientv3.Client, keys int, _ string) {
		if found := len(must(client.TimeToLive(ctx, lease, clientv3.WithAttachedKeys())).Keys); found != keys {
			log.Fatalf("expected %d keys, got %d", keys, found)
		}
	})(j, m)
}

// comparePrefixes guards a put with 50 compares. Half of the prefixes are empty, and the others have 16 keys.
func comparePrefixes(client *clientv3.Client, keys int, value string) {
	var compares []clientv3.Cmp
	for range 25 {
		some := key(rand.IntN(keys))
		compares = append(compares,
			clientv3.Compare(clientv3.Version(some+"/"), "=", 0).WithPrefix(),
			clientv3.Compare(clientv3.Version(some[:len(some)-1]), ">", 0).WithPrefix())
	}
	if !must(client.Txn(ctx).If(compares...).Then(clientv3.OpPut("guarded", value)).Commit()).Succeeded {
		log.Fatal("a compare failed")
	}
}

// spareAll would delete all keys if its compare held.
func spareAll(client *clientv3.Client, _ int, _ string) {
	isMissing := clientv3.Compare(clientv3.Version(key(0)), "=", 0)
	must(client.Txn(ctx).If(isMissing).Then(clientv3.OpDelete(prefix, clientv3.WithPrefix())).Commit())
}

// listLeases grants the job's leases. Its calls list them.
func listLeases(j job, m *meter) {
	client := j.connect(0)
	job{Callers: 64}.forEach(j.Items, func(i int) { must(client.Grant(ctx, 3600+rand.Int64N(600))) })
	closedLoop(func(client *clientv3.Client, _ int, _ string) {
		if found := len(must(client.Leases(ctx)).Leases); found != j.Items {
			log.Fatalf("expected %d leases, got %d", j.Items, found)
		}
	})(j, m)
}

// cycleLongKeys puts keys of 4 kB that differ only at their ends, and deletes them in one call.
func cycleLongKeys(client *clientv3.Client, keys int, _ string) {
	folder := key(int(queued.Add(1))) + strings.Repeat("/long", 800)
	puts := make([]clientv3.Op, 100)
	for first := 0; first < keys; first += len(puts) {
		for i := range puts {
			puts[i] = clientv3.OpPut(folder+key(first+i), "")
		}
		must(client.Txn(ctx).Then(puts...).Commit())
	}
	must(client.Delete(ctx, folder, clientv3.WithPrefix()))
}
