// One node of dragonboat, for the row "raft library". Its arguments and its output are those of
// ../src/raft-library/node.ts.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
)

const (
	shard        = 1
	proposers    = 256
	commandBytes = 256
)

var usesTan = flag.Bool("tan", false, "use the append-only log Tan in place of the default, Pebble")

// counter adds up the sizes of its commands.
type counter struct{ total uint64 }

func (c *counter) Update(entry statemachine.Entry) (statemachine.Result, error) {
	c.total += uint64(len(entry.Cmd))
	return statemachine.Result{Value: c.total}, nil
}

func (c *counter) Lookup(any) (any, error) { return c.total, nil }

func (c *counter) SaveSnapshot(sink io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := fmt.Fprint(sink, c.total)
	return err
}

func (c *counter) RecoverFromSnapshot(content io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	_, err := fmt.Fscan(content, &c.total)
	return err
}

func (*counter) Close() error { return nil }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func start(id uint64, dir string, addresses []string) *dragonboat.NodeHost {
	for _, name := range []string{"config", "dragonboat", "logdb", "raft", "raftpb", "rsm", "tan", "transport"} {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	members := map[uint64]dragonboat.Target{}
	for at, address := range addresses {
		members[uint64(at+1)] = address
	}
	hostConfig := config.NodeHostConfig{NodeHostDir: dir, RTTMillisecond: 100, RaftAddress: members[id]}
	if *usesTan {
		hostConfig.Expert.LogDBFactory = tan.Factory
	}
	host := must(dragonboat.NewNodeHost(hostConfig))
	create := func(uint64, uint64) statemachine.IStateMachine { return &counter{} }
	replica := config.Config{ShardID: shard, ReplicaID: id, ElectionRTT: 10, HeartbeatRTT: 1, CheckQuorum: true}
	if err := host.StartReplica(members, false, create, replica); err != nil {
		log.Fatal(err)
	}
	return host
}

func main() {
	flag.Parse()
	id := must(strconv.ParseUint(flag.Arg(0), 10, 64))
	host := start(id, flag.Arg(1), strings.Split(flag.Arg(2), ","))
	for {
		if leader, _, isKnown, _ := host.GetLeaderID(shard); isKnown && leader == id {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	// A proposal needs a deadline. All share one, so that none pays for a timer of its own.
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	var commits atomic.Int64
	var measuring atomic.Bool
	latencies := make(chan float64, 1<<20)
	for proposer := range proposers {
		go func() {
			session, command := host.GetNoOPSession(shard), make([]byte, commandBytes)
			for {
				began := time.Now()
				must(host.SyncPropose(ctx, session, command))
				commits.Add(1)
				if proposer == 0 && measuring.Load() {
					latencies <- time.Since(began).Seconds() * 1000
				}
			}
		}()
	}
	time.Sleep(must(time.ParseDuration(flag.Arg(3) + "s")))
	fmt.Println("measuring")
	measuring.Store(true)
	before, began := commits.Load(), time.Now()
	time.Sleep(must(time.ParseDuration(flag.Arg(4) + "s")))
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
