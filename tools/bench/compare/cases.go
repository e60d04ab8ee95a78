package compare

import (
	"time"

	"github.com/ballastdb/ballast/admin/workload"
)

// Names of the targets in cases. The peers are in tools/bench/peers.
const (
	Ours        = "ballast"
	OursUnary   = "ballast-unary"
	OursRedis   = "ballast-redis"
	OursHTTP    = "ballast-http"
	EmptyHTTP   = "empty-handler"
	Raft        = "raft"
	RaftLedger  = "raft+ledger"
	RedisIncr   = "redis-incrby"
	RedisScript = "redis-script"
	EtcdPut     = "etcd-put"
	EtcdCAS     = "etcd-cas"
	Postgres    = "postgres"
)

const million = 1_000_000

// Cases returns all cases with their bars, in the order in which they run. bulk leaves much to
// write, above all snapshots of its ids, which would slow down the case after it.
func Cases() []Case {
	mixed := workload.Mix{Credit: 1, Debit: 1, Transfer: 2}
	transfers := workload.Mix{Transfer: 1}
	config := func(name string, accounts int, mix workload.Mix, callers, operations int) workload.Config {
		return workload.Config{
			Name: name, Accounts: accounts, Mix: mix, Callers: callers, Operations: operations,
			Warmup: 2 * time.Second, Duration: 10 * time.Second,
		}
	}
	either := workload.Mix{Credit: 1, Debit: 1}
	commands := []string{OursRedis, RedisIncr, RedisScript, Ours}
	return []Case{
		{
			Summary: "256 callers, one operation a call, through the client library", Workload: config("callers256", 100_000, mixed, 256, 1),
			Targets: []string{Ours, Raft, RaftLedger, RedisIncr, RedisScript, EtcdPut, EtcdCAS, Postgres},
			Bars: []Bar{
				{Figure: Throughput, Of: RedisIncr, Least: 3},
				{Figure: Throughput, Of: RedisScript, Least: 3},
				{Figure: Throughput, Of: EtcdPut, Least: 10},
				{Figure: Throughput, Of: EtcdCAS, Least: 10},
				{Figure: Throughput, Of: Postgres, Least: 10},
				{Figure: GCShare, Most: 0.05},
			},
		},
		{
			Summary: "256 callers, one operation a call, plain unary gRPC", Workload: config("unary256", 100_000, mixed, 256, 1),
			Targets: []string{OursUnary, Ours, Raft},
		},
		{
			Summary: "a caller by itself, one operation a call", Workload: config("lone", 100_000, mixed, 1, 1),
			Targets: []string{Ours, OursUnary, Raft, RaftLedger, RedisIncr, RedisScript, EtcdPut, EtcdCAS, Postgres},
		},
		{
			Summary: "Redis commands, a caller by itself", Workload: config("redis1", 100_000, either, 1, 1), Targets: commands,
		},
		{
			Summary: "Redis commands, 50 callers", Workload: config("redis50", 100_000, either, 50, 1), Targets: commands,
		},
		{
			Summary: "Redis commands, 8 callers with pipelines of 100", Workload: config("redis-pipe", 100_000, either, 8, 100), Targets: commands,
		},
		{
			Summary:  "HTTP, 256 connections of wrk, one credit a request with its own key, to 1,000 accounts",
			Workload: config("http", 1000, workload.Mix{Credit: 1}, 256, 1), Targets: []string{OursHTTP, EmptyHTTP},
		},
		{
			Summary:  "linearizable reads of one account, 256 callers, through the client library",
			Workload: config("reads", 100_000, workload.Mix{Read: 1}, 256, 1),
			Targets:  []string{Ours, RedisIncr, EtcdPut, Postgres},
			Bars:     []Bar{{Figure: LogEntries, Most: 0.001}},
		},
		{
			Summary:  "stale reads of one account, 256 callers, through the client library",
			Workload: config("stale-reads", 100_000, workload.Mix{Stale: 1}, 256, 1),
			Targets:  []string{Ours, RedisIncr, EtcdPut, Postgres},
		},
		{
			Summary:  "linearizable reads of one account, 256 callers, plain unary gRPC",
			Workload: config("unary-reads", 100_000, workload.Mix{Read: 1}, 256, 1),
			Targets:  []string{OursUnary, Ours},
		},
		{
			Summary: "bulk transfers, 2,000 a call and a proposal", Workload: config("bulk", million, transfers, 16, 2000),
			Targets: []string{Ours, Raft, RaftLedger, RedisIncr, RedisScript, Postgres},
			Bars: []Bar{
				{Figure: Throughput, Of: Raft, Least: 0.5, LogStore: "boltdb"},
				{Figure: Throughput, Of: Raft, Least: 0.25, LogStore: "wal"},
				{Figure: QueueBytes, Most: 32 << 20},
				{Figure: GCShare, Most: 0.05},
			},
		},
	}
}
