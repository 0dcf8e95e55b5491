// Joins the package framework/integration. A process of ours stands where the tests expect etcd's server
// object, and learns what they ask of that from the process's log.

package integration

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/coreos/go-semver/semver"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/backend"
)

type quorateProcess struct {
	Cfg            config.ServerConfig
	member         *Member
	command        *exec.Cmd
	id, leader     atomic.Uint64
	ready, stopped chan struct{}
	lastError      string
}

// The running processes by their pid.
var processes sync.Map

func startQuorate(m *Member, flags []string) (*quorateProcess, error) {
	p := &quorateProcess{
		Cfg:     m.ServerConfig,
		member:  m,
		command: exec.Command(os.Getenv("QUORATE_SERVER"), flags...),
		ready:   make(chan struct{}),
		stopped: make(chan struct{}),
	}
	log, err := p.command.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	processes.Store(p.command.Process.Pid, p)
	go func() {
		defer close(p.stopped)
		for lines := bufio.NewScanner(log); lines.Scan(); {
			fmt.Fprintf(os.Stderr, "%s: %s\n", m.Name, lines.Bytes())
			p.follow(lines.Bytes())
		}
		fmt.Fprintf(os.Stderr, "%s: ended: %v\n", m.Name, p.command.Wait())
	}()
	return p, nil
}

func (p *quorateProcess) follow(text []byte) {
	var line struct {
		Msg, Leader, Error string
		MemberID           string `json:"member-id"`
	}
	if json.Unmarshal(text, &line) != nil {
		return
	}
	switch line.Msg {
	case "starting member":
		id, _ := types.IDFromString(line.MemberID)
		p.id.Store(uint64(id))
	case "cannot start":
		p.lastError = line.Error
	case "leader changed":
		id, _ := types.IDFromString(line.Leader)
		p.leader.Store(uint64(id))
	case "ready to serve client requests":
		close(p.ready)
	}
}

// It must not wait for a quorum, because the tests restart one member after the other.
func (p *quorateProcess) waitUntilListening(address net.Addr) error {
	for {
		if p.id.Load() != 0 {
			if connection, err := net.Dial(address.Network(), address.String()); err == nil {
				return connection.Close()
			}
		}
		select {
		case <-p.stopped:
			// A removed member ends without an error, whereas etcd starts and then stops.
			if p.command.ProcessState.Success() {
				return nil
			}
			return fmt.Errorf("the member has ended during its start: %s", p.lastError)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (p *quorateProcess) HardStop() {
	p.command.Process.Signal(syscall.SIGTERM)
	<-p.stopped
}

func (p *quorateProcess) MemberID() types.ID { return types.ID(p.id.Load()) }

func (p *quorateProcess) Leader() types.ID { return types.ID(p.Lead()) }

// The framework asks in loops that never pause, which would take a processor from the members.
func (p *quorateProcess) Lead() uint64 {
	time.Sleep(time.Millisecond)
	return p.leader.Load()
}

func (p *quorateProcess) ReadyNotify() <-chan struct{} { return p.ready }

func (p *quorateProcess) StopNotify() <-chan struct{} { return p.stopped }

func (p *quorateProcess) ClusterVersion() *semver.Version {
	select {
	case <-p.ready:
		return semver.New(version.Version)
	default:
		return nil
	}
}

func (p *quorateProcess) CutPeer(other types.ID) { setCut(p.MemberID(), other, true) }

func (p *quorateProcess) MendPeer(other types.ID) { setCut(p.MemberID(), other, false) }

func (p *quorateProcess) Alarm(ctx context.Context, request *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	return ToGRPC(p.member.Client).Maintenance.Alarm(ctx, request)
}

// A member of ours hands over as a part of its stop.
func (p *quorateProcess) TryTransferLeadershipOnShutdown() error {
	p.HardStop()
	return nil
}

const internals = "the test needs etcd's internals"

func (p *quorateProcess) AppliedIndex() uint64 { panic(internals) }

func (p *quorateProcess) Backend() backend.Backend { panic(internals) }

func (p *quorateProcess) CorruptionChecker() etcdserver.CorruptionChecker { panic(internals) }

func (p *quorateProcess) FirstCommitInTermNotify() <-chan struct{} { panic(internals) }
