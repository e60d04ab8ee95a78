package pgsink

import (
	"context"
	"iter"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Current is a feed that says "nothing is new" only while a leader answers. A member that is cut
// off together with the sink still sends heartbeats, which would make the sink keep its lock.
type Current struct {
	Feed
	// LeaderAnswers must return within a few seconds.
	LeaderAnswers func(context.Context) bool
}

// Watch implements Feed.
func (c Current) Watch(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		for part, err := range c.Feed.Watch(ctx, from) {
			idle := err == nil && len(part.GetEntries()) == 0 && part.GetSequence() >= part.GetNewestSequence()
			if idle && !c.LeaderAnswers(ctx) {
				continue
			}
			if !yield(part, err) {
				return
			}
		}
	}
}
