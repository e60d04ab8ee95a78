// Package workers has what the programs beside a cluster share. Each folder below it is one worker,
// except broker, which has what kafka and nats have in common.
//
// Run reports a process and its lag to the leader, lets processes take turns, and tells the leader
// of a shutdown. Serve answers /status and /metrics.
//
// RunSink is for a sink whose position the cluster keeps. It holds the lease or stands by, follows
// the feed, and passes the entries to a Delivery:
//
//	feed ──▶ Delivery ──▶ receiver
//	 ▲          │
//	 │          ▼
//	 └──── position                saved in the cluster, which also renews the lease
//
// The sinks webhook, kafka and nats use RunSink. The other workers use only Run: pgsink keeps its
// position and its lock in PostgreSQL, topups leases each top-up, and standby archivers take turns.
package workers
