package programs

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"quorate.invalid/tests/clients/go/trial"
	"quorate.invalid/tests/clients/go/wire"
)

const (
	// Seconds. Longer than any trouble lasts; the client renews after a third of it.
	keptTTL = 60
	// Seconds; for leases that nobody renews.
	briefTTL = 2
	grantors = 50
)

// leases: 10,000 that one client keeps alive, each with a key, through everything; at the end others, which nobody renews, go
// and take their keys with them.
type leases struct {
	trial    *trial.Trial
	client   *clientv3.Client
	renewals []atomic.Int32
	lost     atomic.Int64
}

func newLeases(ctx context.Context, t *trial.Trial) (trial.Program, error) {
	l := &leases{trial: t, client: t.Client("keeper")}
	l.renewals = make([]atomic.Int32, t.Size(2000, 10_000))
	l.grantAll(ctx, "leases/kept/", keptTTL, len(l.renewals), l.keep)
	t.Figure("leases", len(l.renewals))
	return l, nil
}

func (l *leases) grantAll(ctx context.Context, prefix string, ttl int64, count int,
	then func(ctx context.Context, number int, id clientv3.LeaseID) error) {
	trial.Each(grantors, func(grantor int) {
		for number := grantor; number < count; number += grantors {
			l.trial.Call(ctx, "lease", func(limited context.Context) error {
				lease, err := l.client.Grant(limited, ttl)
				if err != nil {
					return err
				}
				key := fmt.Sprintf("%s%05d", prefix, number)
				if _, err := l.client.Put(limited, key, "", clientv3.WithLease(lease.ID)); err != nil {
					return err
				}
				return then(ctx, number, lease.ID)
			})
		}
	})
}

func (l *leases) keep(ctx context.Context, number int, id clientv3.LeaseID) error {
	renewed, err := l.client.KeepAlive(ctx, id)
	if err != nil {
		return err
	}
	go func() {
		for range renewed {
			l.renewals[number].Add(1)
		}
		l.lost.Add(1)
	}()
	return nil
}

// Round: short leases come and go beside the long ones.
func (l *leases) Round(ctx context.Context, _ int) error {
	trial.Each(20, func(int) {
		var id clientv3.LeaseID
		granted := l.trial.Call(ctx, "grant", func(ctx context.Context) error {
			lease, err := l.client.Grant(ctx, 600)
			if err == nil {
				id = lease.ID
			}
			return err
		})
		if !granted {
			return
		}
		l.trial.Call(ctx, "renew once", func(ctx context.Context) error {
			_, err := l.client.KeepAliveOnce(ctx, id)
			return err
		})
		l.trial.Call(ctx, "revoke", func(ctx context.Context) error {
			ctx, attempts := wire.CountAttempts(ctx)
			_, err := l.client.Revoke(ctx, id)
			// An earlier attempt did it, and its answer was lost. After a single one, the server would have applied it twice.
			if errors.Is(err, rpctypes.ErrLeaseNotFound) && attempts.Load() > 1 && l.trial.Stage() == trial.Trouble {
				return nil
			}
			return err
		})
	})
	return nil
}

func (l *leases) Check(ctx context.Context) error {
	before, err := l.client.Get(ctx, "leases/")
	if err != nil {
		return err
	}
	brief := len(l.renewals) / 4
	ends := l.client.Watch(ctx, "leases/", clientv3.WithPrefix(), clientv3.WithFilterPut(),
		clientv3.WithRev(before.Header.Revision+1))
	nothing := func(context.Context, int, clientv3.LeaseID) error { return nil }
	l.grantAll(ctx, "leases/brief/", briefTTL, brief, nothing)
	l.expectKeys(ctx, "leases/kept/", len(l.renewals))

	limited, cancel := context.WithTimeout(ctx, trial.Patience)
	defer cancel()
	gone := map[string]bool{}
	for len(gone) < brief {
		select {
		case response := <-ends:
			for _, event := range response.Events {
				if gone[string(event.Kv.Key)] {
					l.trial.Wrong("%s is deleted again", event.Kv.Key)
				}
				gone[string(event.Kv.Key)] = true
			}
		case <-limited.Done():
			l.trial.Wrong("%d of %d leases that nobody renews ended", len(gone), brief)
			return nil
		}
	}
	l.expectKeys(ctx, "leases/brief/", 0)

	// Once at the beginning, and again when a third of the time was over.
	renewed := trial.Until(ctx, func() bool { return l.fewestRenewals() >= 2 })
	if !renewed || l.lost.Load() > 0 {
		l.trial.Wrong("the renewal of %d leases ended, the fewest were %d", l.lost.Load(), l.fewestRenewals())
	}
	l.expectKeys(ctx, "leases/kept/", len(l.renewals))
	total := 0
	for number := range l.renewals {
		total += int(l.renewals[number].Load())
	}
	l.trial.Figure("renewals", total)
	return nil
}

func (l *leases) fewestRenewals() int32 {
	fewest := l.renewals[0].Load()
	for number := range l.renewals {
		fewest = min(fewest, l.renewals[number].Load())
	}
	return fewest
}

func (l *leases) expectKeys(ctx context.Context, prefix string, expected int) {
	l.trial.Call(ctx, "count", func(ctx context.Context) error {
		now, err := l.client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil && now.Count != int64(expected) {
			l.trial.Wrong("there are %d keys of leases below %s, not %d", now.Count, prefix, expected)
		}
		return err
	})
}
