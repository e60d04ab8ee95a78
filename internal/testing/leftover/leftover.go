// Package leftover names the goroutine that a member may leave in the process of a test.
package leftover

import "go.uber.org/goleak"

// OfRaft makes goleak ignore a goroutine that waits for a future of raft. Raft may never answer a
// call that was made while it shut down, and nothing else can end that wait: see cluster.Await.
func OfRaft() goleak.Option {
	return goleak.IgnoreAnyFunction("github.com/ballastdb/ballast/server/cluster.Await.func1")
}
