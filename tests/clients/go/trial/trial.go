// Package trial carries programs through calm, trouble and calm again, and keeps account of what went wrong.
package trial

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"quorate.invalid/tests/clients/go/wire"
)

const (
	// Patience is how long anything may take before it counts as stuck: far beyond what a slow machine needs.
	Patience = 3 * time.Minute
	// Calls that may meet a dead or paused member give up sooner, so that the work goes on.
	troubledPatience = 5 * time.Second
	// Beyond this many, faults are counted and not told.
	toldFaults = 30
)

// Stages of a trial. In trouble, members are killed and paused.
const (
	Calm    = "calm"
	Trouble = "trouble"
	Healed  = "healed"
)

// Program does in rounds what its users do.
type Program interface {
	// Round does one piece of work and returns when it is done. In trouble its calls may fail: see Done.
	Round(ctx context.Context, number int) error
	// Check waits for what is still on its way and compares everything that was seen.
	Check(ctx context.Context) error
}

// Trial is what a program sees of the world.
type Trial struct {
	Name      string
	Endpoints []string
	Scale     float64

	stage   *atomic.Value
	mu      sync.Mutex
	clients []*watched
	faults  []string
	untold  int
	figures map[string]any
	// Errors of calls in trouble, by their text.
	tolerated map[string]int
	noLeader  sync.Once
}

type watched struct {
	name    string
	moves   bool
	client  *clientv3.Client
	log     *wire.Log
	streams *wire.Streams
}

// New trial; `stage` is shared by all that run side by side.
func New(name string, endpoints []string, scale float64, stage *atomic.Value) *Trial {
	return &Trial{
		Name: name, Endpoints: endpoints, Scale: scale, stage: stage,
		figures: map[string]any{}, tolerated: map[string]int{},
	}
}

// Stage says what is going on.
func (t *Trial) Stage() string { return t.stage.Load().(string) }

// Size is `usual` at scale 1 and never more than `full`.
func (t *Trial) Size(usual, full int) int {
	return max(1, min(full, int(float64(usual)*t.Scale)))
}

// Client connects as its users do: to all endpoints, with the keep-alive of a Kubernetes API server.
func (t *Trial) Client(name string, change ...func(*clientv3.Config)) *clientv3.Client {
	return t.connect(name, false, change)
}

// MovingClient is one that changes its endpoints by itself, or connects for single calls: new connections are no fault.
func (t *Trial) MovingClient(name string, change ...func(*clientv3.Config)) *clientv3.Client {
	return t.connect(name, true, change)
}

func (t *Trial) connect(name string, moves bool, change []func(*clientv3.Config)) *clientv3.Client {
	log := &wire.Log{Stage: t.Stage}
	streams := &wire.Streams{Stage: t.Stage}
	config := clientv3.Config{
		Endpoints:            t.Endpoints,
		DialTimeout:          Patience,
		DialKeepAliveTime:    30 * time.Second,
		DialKeepAliveTimeout: 10 * time.Second,
		Logger:               zap.NewNop(),
	}
	for _, apply := range change {
		apply(&config)
	}
	config.DialOptions = append(config.DialOptions,
		grpc.WithContextDialer(log.Dial), grpc.WithStatsHandler(streams))
	client, err := clientv3.New(config)
	if err != nil {
		panic(err) // Only a wrong configuration does this.
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clients = append(t.clients, &watched{name, moves, client, log, streams})
	return client
}

// Wrong records a fault of the server (or of the test).
func (t *Trial) Wrong(format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.faults) < toldFaults {
		t.faults = append(t.faults, t.Stage()+": "+fmt.Sprintf(format, args...))
	} else {
		t.untold++
	}
}

// NoLeader tells, once, that a watch was ended for want of a leader.
func (t *Trial) NoLeader() { t.noLeader.Do(func() { Say(map[string]any{"noLeader": true}) }) }

// Figure is something to tell: how much was done.
func (t *Trial) Figure(name string, value any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.figures[name] = value
}

// Call gives a call its time and tells whether it succeeded. In calm every error is a fault; in trouble those are none that
// tell the client to try again.
func (t *Trial) Call(ctx context.Context, what string, call func(ctx context.Context) error) bool {
	patience := Patience
	if t.Stage() == Trouble {
		patience = troubledPatience
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return t.Done(what, call(limited))
}

// Done judges the error of a call, see Call.
func (t *Trial) Done(what string, err error) bool {
	if err == nil {
		return true
	}
	if t.Stage() != Trouble || !saysTryAgain(err) {
		t.Wrong("%s: %v", what, err)
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tolerated[addresses.ReplaceAllString(err.Error(), "ADDRESS")]++
	return false
}

func saysTryAgain(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) {
		return true
	}
	// A member that returns refuses writes while it has over 5,000 entries to apply, as etcd does.
	if errors.Is(rpctypes.Error(err), rpctypes.ErrTooManyRequests) {
		return true
	}
	var coded interface{ Code() codes.Code } // etcd's own errors
	if errors.As(err, &coded) {
		return coded.Code() == codes.Unavailable
	}
	code := status.Code(err)
	return code == codes.Unavailable || code == codes.DeadlineExceeded
}

var addresses = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+:\d+`)

// Each runs `work` for 0 to count-1 at once and waits for all.
func Each(count int, work func(number int)) {
	var all sync.WaitGroup
	for number := range count {
		all.Go(func() { work(number) })
	}
	all.Wait()
}

// Until asks again and again whether something has come true; false: it never did.
func Until(ctx context.Context, isTrue func() bool) bool {
	limited, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for !isTrue() {
		select {
		case <-limited.Done():
			return isTrue()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return true
}
