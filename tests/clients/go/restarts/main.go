// Command restarts keeps watches and sessions open, each on a client that logs in with a password, until its
// input ends. None of them may end or miss an event, however the members are restarted.
//
// It prints one line whenever all watches have seen a further write. Usage: restarts ENDPOINT...
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	clients = 30
	key     = "counter"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func connect(user string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:], Username: user, Password: user, Logger: zap.NewNop()}))
}

type watcher struct {
	session  *concurrency.Session
	events   clientv3.WatchChan
	revision int64
}

func (w *watcher) follow(upTo int64) {
	for w.revision < upTo {
		response, isOpen := <-w.events
		if !isOpen || response.Err() != nil {
			log.Panicf("a watch has ended: %v", response.Err())
		}
		for _, event := range response.Events {
			if w.revision++; event.Kv.ModRevision != w.revision {
				log.Panicf("got revision %d, wanted %d", event.Kv.ModRevision, w.revision)
			}
		}
	}
	if w.session.Ctx().Err() != nil {
		log.Panic("a session has ended")
	}
}

func main() {
	ctx := context.Background()
	anonymous := connect("")
	must(anonymous.UserAdd(ctx, "root", "root"))
	must(anonymous.UserGrantRole(ctx, "root", "root"))
	must(anonymous.AuthEnable(ctx))
	var watchers []*watcher
	for range clients {
		client := connect("root")
		watchers = append(watchers, &watcher{must(concurrency.NewSession(client)), client.Watch(ctx, key, clientv3.WithRev(1)), 1})
	}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	for writer := connect("root"); ; time.Sleep(50 * time.Millisecond) {
		attempt, cancel := context.WithTimeout(ctx, 3*time.Second)
		put, err := writer.Put(attempt, key, "")
		cancel()
		if err != nil {
			continue
		}
		for _, each := range watchers {
			each.follow(put.Header.Revision)
		}
		fmt.Println(put.Header.Revision)
	}
}
