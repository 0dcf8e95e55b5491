// One node of hashicorp/raft on raft-wal, for the row "raft library". Its arguments and its output are those of
// ../src/raft-library/node.ts.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

const (
	proposers    = 256
	commandBytes = 256
)

// counter adds up the sizes of its commands.
type counter struct{ total int }

func (c *counter) Apply(entry *raft.Log) any {
	c.total += len(entry.Data)
	return c.total
}

func (c *counter) ApplyBatch(entries []*raft.Log) []any {
	results := make([]any, len(entries))
	for at, entry := range entries {
		results[at] = c.Apply(entry)
	}
	return results
}

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return snapshot(c.total), nil }

func (c *counter) Restore(content io.ReadCloser) error {
	_, err := fmt.Fscan(content, &c.total)
	return err
}

type snapshot int

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := fmt.Fprint(sink, int(s)); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func start(own, dir string, addresses []string) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(own)
	config.LogLevel = "off"
	// The defaults would limit a batch to 64 entries, and to the callers that are already blocked.
	config.MaxAppendEntries = 1024
	config.BatchApplyCh = true
	logDir := filepath.Join(dir, "wal")
	if err := os.MkdirAll(logDir, 0o700); err != nil {
		log.Fatal(err)
	}
	store := must(wal.Open(logDir))
	snapshots := must(raft.NewFileSnapshotStore(dir, 1, io.Discard))
	transport := must(raft.NewTCPTransport(own, nil, 3, 10*time.Second, io.Discard))
	var members raft.Configuration
	for _, address := range addresses {
		server := raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)}
		members.Servers = append(members.Servers, server)
	}
	if err := raft.BootstrapCluster(config, store, store, snapshots, transport, members); err != nil {
		log.Fatal(err)
	}
	// The cache spares the leader reading each entry back for its followers.
	return must(raft.NewRaft(config, &counter{}, must(raft.NewLogCache(8192, store)), store, snapshots, transport))
}

func main() {
	addresses := strings.Split(os.Args[3], ",")
	node := start(addresses[must(strconv.Atoi(os.Args[1]))-1], os.Args[2], addresses)
	for !<-node.LeaderCh() {
	}
	var commits atomic.Int64
	var measuring atomic.Bool
	latencies := make(chan float64, 1<<20)
	for proposer := range proposers {
		go func() {
			command := make([]byte, commandBytes)
			for {
				began := time.Now()
				if err := node.Apply(command, 0).Error(); err != nil {
					log.Fatal(err)
				}
				commits.Add(1)
				if proposer == 0 && measuring.Load() {
					latencies <- time.Since(began).Seconds() * 1000
				}
			}
		}()
	}
	time.Sleep(must(time.ParseDuration(os.Args[4] + "s")))
	fmt.Println("measuring")
	measuring.Store(true)
	before, began := commits.Load(), time.Now()
	time.Sleep(must(time.ParseDuration(os.Args[5] + "s")))
	result := map[string]any{"commits": commits.Load() - before, "seconds": time.Since(began).Seconds()}
	measuring.Store(false)
	latenciesMs := make([]float64, len(latencies))
	for at := range latenciesMs {
		latenciesMs[at] = <-latencies
	}
	result["latenciesMs"] = latenciesMs
	fmt.Println(string(must(json.Marshal(result))))
	select {}
}
