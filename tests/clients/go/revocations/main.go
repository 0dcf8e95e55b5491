// Command revocations takes permissions away from a busy user, round after round, until its input ends.
//
// In each round the user may use one new key, and reads, writes and watches it from several goroutines. Then
// root revokes the permission and writes a secret there. The user must never see it and never overwrite it.
// It prints one line a round. Usage: revocations ENDPOINT...
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const secret = "secret"

// until repeats a call until it ends with one of the wanted results, where nil is success.
func until[T any](call func(context.Context) (T, error), wanted ...error) T {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(2 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		answer, err := call(ctx)
		cancel()
		for _, want := range wanted {
			if errors.Is(err, want) {
				return answer
			}
		}
		if errors.Is(err, rpctypes.ErrPermissionDenied) || time.Now().After(deadline) {
			log.Panicf("got %v, wanted one of %v", err, wanted)
		}
	}
}

func connect(user string) *clientv3.Client {
	return until(func(context.Context) (*clientv3.Client, error) {
		return clientv3.New(clientv3.Config{Endpoints: os.Args[1:], Username: user, Password: user, Logger: zap.NewNop()})
	}, nil)
}

func round(root, ann *clientv3.Client, key string) {
	until(func(ctx context.Context) (any, error) {
		return root.RoleGrantPermission(ctx, "ann", key, "", clientv3.PermissionType(clientv3.PermReadWrite))
	}, nil)
	notSecret := func(value []byte) {
		if string(value) == secret {
			log.Panicf("%s was read after its permission was revoked", key)
		}
	}
	put := func(ctx context.Context) (any, error) { return ann.Put(ctx, key, "mine") }
	get := func(ctx context.Context) (any, error) {
		answer, err := ann.Get(ctx, key)
		if err == nil {
			notSecret(answer.Kvs[0].Value)
		}
		return answer, err
	}
	// The grant holds at once, on whichever member the client picks.
	until(put, nil)
	var busy sync.WaitGroup
	for range 4 {
		busy.Go(func() { until(put, rpctypes.ErrPermissionDenied) })
		busy.Go(func() { until(get, rpctypes.ErrPermissionDenied) })
		busy.Go(func() {
			// A stream each: clientv3 3.7.4 has deadlocked on a shared one, with etcd as its server too.
			watcher := clientv3.NewWatcher(ann)
			defer watcher.Close()
			for answer := range watcher.Watch(context.Background(), key) {
				for _, event := range answer.Events {
					notSecret(event.Kv.Value)
				}
			}
		})
	}
	time.Sleep(30 * time.Millisecond)
	until(func(ctx context.Context) (any, error) {
		return root.RoleRevokePermission(ctx, "ann", key, "")
	}, nil, rpctypes.ErrPermissionNotGranted)
	until(func(ctx context.Context) (any, error) { return root.Put(ctx, key, secret) }, nil)
	busy.Wait()
	last := until(func(ctx context.Context) (*clientv3.GetResponse, error) { return root.Get(ctx, key) }, nil)
	if string(last.Kvs[0].Value) != secret {
		log.Panicf("%s was written after its permission was revoked", key)
	}
}

func main() {
	// Both connect before authentication is on, as the clients of a cluster that is secured while it runs.
	root, ann := connect("root"), connect("ann")
	for _, name := range []string{"root", "ann"} {
		until(func(ctx context.Context) (any, error) { return root.UserAdd(ctx, name, name) }, nil, rpctypes.ErrUserAlreadyExist)
		until(func(ctx context.Context) (any, error) { return root.RoleAdd(ctx, name) }, nil, rpctypes.ErrRoleAlreadyExist)
		until(func(ctx context.Context) (any, error) { return root.UserGrantRole(ctx, name, name) }, nil)
	}
	early := root.Watch(context.Background(), "early", clientv3.WithCreatedNotify())
	<-early
	until(func(ctx context.Context) (any, error) { return root.AuthEnable(ctx) }, nil)
	until(func(ctx context.Context) (any, error) { return root.Put(ctx, "early", "") }, nil)
	if answer := <-early; len(answer.Events) == 0 {
		log.Panicf("a watch did not survive that authentication was enabled: %v", answer.Err())
	}

	var done atomic.Bool
	go func() {
		io.Copy(io.Discard, os.Stdin)
		done.Store(true)
	}()
	for number := 0; number < 100_000 && !done.Load(); number++ {
		round(root, ann, fmt.Sprint("round/", number))
		fmt.Println(number)
	}
}
