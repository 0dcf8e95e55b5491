package programs

import (
	"context"
	"fmt"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"

	"quorate.invalid/tests/clients/go/trial"
)

const keysOfLeasing = 8

// caches: two clients that keep what they read (`leasing`), write the same keys in turn. Whoever reads after a write was
// acknowledged must see it, also from its cache.
type caches struct {
	trial *trial.Trial
	plain *clientv3.Client
	sides [2]clientv3.KV
	close [2]func()
	reads int
	// The client keeps track of who owns a key only while its calls succeed, so a failed call retires the key.
	generations [keysOfLeasing]int
}

func newCaches(_ context.Context, t *trial.Trial) (trial.Program, error) {
	c := &caches{trial: t, plain: t.Client("plain")}
	for side := range c.sides {
		var err error
		client := t.Client(fmt.Sprintf("cache %d", side))
		c.sides[side], c.close[side], err = leasing.NewKV(client, "leasing-owners/", concurrency.WithTTL(sessionTTL))
		if err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *caches) Round(ctx context.Context, round int) error {
	steps := c.trial.Size(10, 100)
	reads := make([]int, keysOfLeasing)
	trial.Each(keysOfLeasing, func(number int) {
		for step := range steps {
			if c.putAndRead(ctx, c.sides[step%2], c.key(number), strconv.Itoa(round*steps+step+1)) {
				reads[number] += len(c.sides)
			} else {
				c.generations[number]++
			}
		}
	})
	for _, count := range reads {
		c.reads += count
	}
	return nil
}

func (c *caches) key(number int) string {
	return fmt.Sprintf("leasing/%d/%d", number, c.generations[number])
}

// putAndRead stops at the first call that fails, and returns whether none did.
func (c *caches) putAndRead(ctx context.Context, writer clientv3.KV, key, value string) bool {
	ok := c.trial.Call(ctx, "leased put", func(ctx context.Context) error {
		_, err := writer.Put(ctx, key, value)
		return err
	})
	for _, side := range c.sides {
		ok = ok && c.trial.Call(ctx, "leased get", func(ctx context.Context) error {
			got, err := side.Get(ctx, key)
			if err == nil && (len(got.Kvs) == 0 || string(got.Kvs[0].Value) != value) {
				c.trial.Wrong("%s is %v after %s was put", key, got.Kvs, value)
			}
			return err
		})
	}
	return ok
}

func (c *caches) Check(ctx context.Context) error {
	for number := range keysOfLeasing {
		key := c.key(number)
		plain, err := c.plain.Get(ctx, key)
		if err != nil {
			return err
		}
		for _, side := range c.sides {
			cached, err := side.Get(ctx, key)
			if err != nil {
				return err
			}
			if string(cached.Kvs[0].Value) != string(plain.Kvs[0].Value) {
				c.trial.Wrong("%s is %q, in a cache %q", key, plain.Kvs[0].Value, cached.Kvs[0].Value)
			}
		}
	}
	for _, end := range c.close {
		end()
	}
	c.trial.Figure("reads", c.reads)
	return nil
}
