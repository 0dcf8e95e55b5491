package wire

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// Streams notes each long stream (watches, keep-alives) that ended without the client ending it: grpc's stats handler.
type Streams struct {
	Stage func() string

	mu    sync.Mutex
	begun map[string]int
	ended map[string]int
}

type methodKey struct{}

// Begun is how many streams of each long method were opened.
func (s *Streams) Begun() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return copied(s.begun)
}

// EndedByServer counts them by stage, method and reason.
func (s *Streams) EndedByServer() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return copied(s.ended)
}

func copied(from map[string]int) map[string]int {
	to := map[string]int{}
	maps.Copy(to, from)
	return to
}

func (s *Streams) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	noteAttempt(ctx)
	return context.WithValue(ctx, methodKey{}, info.FullMethodName)
}

func (s *Streams) HandleRPC(ctx context.Context, about stats.RPCStats) {
	full, _ := ctx.Value(methodKey{}).(string)
	method := full[strings.LastIndex(full, "/")+1:]
	if method != "Watch" && method != "LeaseKeepAlive" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.begun == nil {
		s.begun, s.ended = map[string]int{}, map[string]int{}
	}
	switch about := about.(type) {
	case *stats.Begin:
		s.begun[method]++
	case *stats.End:
		if code := status.Code(about.Error); code != codes.Canceled && code != codes.DeadlineExceeded {
			s.ended[fmt.Sprintf("%s: %s: %v", s.Stage(), method, about.Error)]++
		}
	}
}

func (s *Streams) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (s *Streams) HandleConn(context.Context, stats.ConnStats)                       {}
