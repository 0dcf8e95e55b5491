package programs

import (
	"context"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"quorate.invalid/tests/clients/go/trial"
)

// maintenance asks every member what operators ask, defragments them, moves the leader, and compares their hashes.
type maintenance struct {
	trial  *trial.Trial
	client *clientv3.Client
	moves  int
	hashes int
}

func newMaintenance(_ context.Context, t *trial.Trial) (trial.Program, error) {
	return &maintenance{trial: t, client: t.MovingClient("operator")}, nil
}

func (m *maintenance) Round(ctx context.Context, round int) error {
	for number := range m.trial.Size(20, 100) {
		m.trial.Call(ctx, "put", func(ctx context.Context) error {
			_, err := m.client.Put(ctx, fmt.Sprintf("maintenance/%d", number), fmt.Sprint(round))
			return err
		})
	}
	for _, endpoint := range m.trial.Endpoints {
		m.trial.Call(ctx, "status", func(ctx context.Context) error {
			status, err := m.client.Status(ctx, endpoint)
			if err != nil {
				return err
			}
			// A member that has just come back says so, as etcd does. That is judged like a call's error.
			if slices.Equal(status.Errors, []string{rpctypes.ErrNoLeader.Error()}) {
				return rpctypes.ErrNoLeader
			}
			if status.Version == "" || status.DbSize == 0 || len(status.Errors) > 0 {
				m.trial.Wrong("status of %s: %v", endpoint, status)
			}
			return nil
		})
		m.trial.Call(ctx, "defragment", func(ctx context.Context) error {
			_, err := m.client.Defragment(ctx, endpoint)
			return err
		})
	}
	m.trial.Call(ctx, "alarms", func(ctx context.Context) error {
		alarms, err := m.client.AlarmList(ctx)
		if err == nil && len(alarms.Alarms) > 0 {
			m.trial.Wrong("alarms: %v", alarms.Alarms)
		}
		return err
	})
	m.trial.Call(ctx, "members", func(ctx context.Context) error {
		members, err := m.client.MemberList(ctx)
		if err == nil && len(members.Members) != len(m.trial.Endpoints) {
			m.trial.Wrong("%d members are listed", len(members.Members))
		}
		return err
	})
	m.trial.Call(ctx, "hashes", m.compareHashes)
	if m.trial.Stage() == trial.Trouble && len(m.trial.Endpoints) > 1 {
		m.trial.Call(ctx, "move the leader", m.moveLeader)
	}
	return nil
}

// compareHashes at one revision, that each member has.
func (m *maintenance) compareHashes(ctx context.Context) error {
	now, err := m.client.Get(ctx, "maintenance/")
	if err != nil {
		return err
	}
	hashes := map[uint32]bool{}
	compacted := map[int64]bool{}
	for _, endpoint := range m.trial.Endpoints {
		one, err := m.single(endpoint)
		if err != nil {
			return err
		}
		// Whoever answers a linearizable read has the revision.
		_, err = one.Get(ctx, "maintenance/")
		_ = one.Close()
		if err != nil {
			return err
		}
		hash, err := m.client.HashKV(ctx, endpoint, now.Header.Revision)
		if err != nil {
			return err
		}
		hashes[hash.Hash] = true
		compacted[hash.CompactRevision] = true
	}
	if len(hashes) > 1 && len(compacted) == 1 {
		m.trial.Wrong("members have different hashes at %d: %v", now.Header.Revision, hashes)
	}
	m.hashes++
	return nil
}

func (m *maintenance) single(endpoint string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
}

// moveLeader to the next member; only in trouble, for others may have to try again.
func (m *maintenance) moveLeader(ctx context.Context) error {
	leader := uint64(0)
	others := []uint64{}
	endpointOf := map[uint64]string{}
	for _, endpoint := range m.trial.Endpoints {
		status, err := m.client.Status(ctx, endpoint)
		if err != nil {
			return err
		}
		leader = max(leader, status.Leader)
		endpointOf[status.Header.MemberId] = endpoint
	}
	for id := range endpointOf {
		if id != leader {
			others = append(others, id)
		}
	}
	if endpointOf[leader] == "" {
		return nil
	}
	one, err := m.single(endpointOf[leader])
	if err != nil {
		return err
	}
	defer one.Close()
	if _, err = one.MoveLeader(ctx, others[0]); err == nil {
		m.moves++
	}
	return err
}

func (m *maintenance) Check(ctx context.Context) error {
	m.trial.Figure("leader moved", m.moves)
	m.trial.Figure("hashes compared", m.hashes)
	return m.compareHashes(ctx)
}
