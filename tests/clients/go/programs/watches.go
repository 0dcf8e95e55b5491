package programs

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"quorate.invalid/tests/clients/go/history"
	"quorate.invalid/tests/clients/go/trial"
)

const (
	keysOfWriter = 10
	writers      = 20
)

// watches: 1,000 of them, of every kind, over so many connections; the writers use the same ones.
type watches struct {
	trial   *trial.Trial
	clients []*clientv3.Client
	prefix  string
	journal *history.Journal
	all     []*history.Watch
}

func watchesOver(connections int) Builder {
	return func(ctx context.Context, t *trial.Trial) (trial.Program, error) {
		w := &watches{trial: t, prefix: fmt.Sprintf("watches-%d/", connections)}
		for number := range connections {
			w.clients = append(w.clients, t.Client(fmt.Sprintf("watcher %d", number)))
		}
		journal, err := history.NewJournal(ctx, t, t.Client("journal"), w.prefix)
		if err != nil {
			return nil, err
		}
		w.journal = journal
		count := t.Size(2000, 1000)
		for number := range count {
			w.all = append(w.all, w.kind(number))
		}
		trial.Each(count, func(number int) {
			w.all[number].Start(ctx, t, w.clients[number%connections])
		})
		t.Figure("watches", count)
		return w, nil
	}
}

// kind gives each watch another form: of one key, of a writer's keys, of everything; with and without extras.
func (w *watches) kind(number int) *history.Watch {
	watch := &history.Watch{Key: w.keyOf(number%writers, number/writers%keysOfWriter)}
	if number%5 == 0 {
		watch.Key = fmt.Sprintf("%s%02d/", w.prefix, number/5%writers)
		watch.End = clientv3.GetPrefixRangeEnd(watch.Key)
	}
	if number%20 == 0 {
		watch.Key, watch.End = w.prefix, clientv3.GetPrefixRangeEnd(w.prefix)
	}
	extra := number / 20 % 8
	watch.Previous = extra == 1 || extra == 4
	watch.NoPuts = extra == 2
	watch.NoDelete = extra == 3
	watch.RequireLeader = extra == 5
	if extra == 4 {
		watch.Options = append(watch.Options, clientv3.WithFragment())
	}
	if extra == 6 {
		watch.Options = append(watch.Options, clientv3.WithProgressNotify())
	}
	watch.Name = fmt.Sprintf("watch %d of %q to %q (kind %d)", number, watch.Key, watch.End, extra)
	return watch
}

func (w *watches) keyOf(writer, key int) string {
	return fmt.Sprintf("%s%02d/%d", w.prefix, writer, key)
}

// Round: every writer puts, deletes and changes several keys at once; then all watches are asked how far they are.
func (w *watches) Round(ctx context.Context, number int) error {
	changes := w.trial.Size(20, 100)
	trial.Each(writers, func(writer int) {
		for change := range changes {
			w.change(ctx, writer, number*changes+change)
		}
	})
	for _, client := range w.clients {
		w.trial.Call(ctx, "progress request", client.RequestProgress)
	}
	return nil
}

func (w *watches) change(ctx context.Context, writer, number int) {
	client := w.clients[writer%len(w.clients)]
	key := w.keyOf(writer, number*7%keysOfWriter)
	value := fmt.Sprintf("%d from %d", number, writer)
	switch {
	case number%10 == 3:
		w.trial.Call(ctx, "delete", func(ctx context.Context) error {
			deleted, err := client.Delete(ctx, key)
			if err == nil && deleted.Deleted > 0 {
				w.journal.Acknowledged(deleted.Header.Revision, key, nil)
			}
			return err
		})
	case number%10 == 6:
		other := w.keyOf(writer, (number*7+1)%keysOfWriter)
		w.trial.Call(ctx, "txn", func(ctx context.Context) error {
			done, err := client.Txn(ctx).Then(clientv3.OpPut(key, value), clientv3.OpPut(other, value)).Commit()
			if err == nil {
				w.journal.Acknowledged(done.Header.Revision, key, []byte(value))
				w.journal.Acknowledged(done.Header.Revision, other, []byte(value))
			}
			return err
		})
	default:
		w.trial.Call(ctx, "put", func(ctx context.Context) error {
			put, err := client.Put(ctx, key, value)
			if err == nil {
				w.journal.Acknowledged(put.Header.Revision, key, []byte(value))
			}
			return err
		})
	}
}

func (w *watches) Check(ctx context.Context) error {
	changes, err := w.journal.Close(ctx)
	if err != nil {
		return err
	}
	total, told, again := 0, 0, 0
	for _, watch := range w.all {
		watch.Compare(ctx, changes)
		events, notices, restarts := watch.Told()
		total, told, again = total+events, told+notices, again+restarts
	}
	w.trial.Figure("events", total)
	w.trial.Figure("progress notices", told)
	w.trial.Figure("begun again for want of a leader", again)
	if told == 0 {
		w.trial.Wrong("no watch was told of progress")
	}
	return nil
}
