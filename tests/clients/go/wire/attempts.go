package wire

import (
	"context"
	"sync/atomic"
)

type attemptsKey struct{}

// CountAttempts returns a context, and how often a call with it was sent. The client repeats some calls by itself.
func CountAttempts(ctx context.Context) (context.Context, *atomic.Int32) {
	attempts := new(atomic.Int32)
	return context.WithValue(ctx, attemptsKey{}, attempts), attempts
}

func noteAttempt(ctx context.Context) {
	if attempts, counted := ctx.Value(attemptsKey{}).(*atomic.Int32); counted {
		attempts.Add(1)
	}
}
