package compare

import (
	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The ways to call Ballast. A column is named by its program and such a suffix.
const (
	viaLibrary = ""
	viaUnary   = "-unary"
	viaRedis   = "-redis"
	viaHTTP    = "-http"
)

// The other systems, and the two ways to call Redis.
const (
	withoutTLS  = "no-tls"
	raftAlone   = "raft"
	postgres    = "postgres"
	redisServer = "redis"
	redisIncr   = "redis-incrby"
	redisScript = "redis-script"
)

// loadCase is a workload, and the ways of calling that take turns at it.
type loadCase struct {
	summary string
	config  workload.Config
	ways    []string
}

// cases returns all cases, in the order in which they run. bulk is the last because it leaves much
// to write.
func cases() []loadCase {
	load := func(name string, accounts int, mix workload.Mix, callers, operations int) workload.Config {
		return workload.Config{Name: name, Accounts: accounts, Mix: mix, Callers: callers, Operations: operations}
	}
	either := workload.Mix{Credit: 1, Debit: 1}
	writers := []string{viaLibrary, redisIncr, redisScript, postgres, raftAlone}
	readers := []string{viaLibrary, redisIncr, postgres}
	commands := []string{viaRedis, redisIncr, redisScript, viaLibrary}
	unary := []string{viaUnary, viaLibrary}
	return []loadCase{
		{"256 callers, one operation each", load("callers256", 100_000, driver.Mixed, 256, 1), writers},
		{"256 callers, plain unary gRPC", load("unary256", 100_000, driver.Mixed, 256, 1), unary},
		{"one caller", load("lone", 100_000, driver.Mixed, 1, 1), writers},
		{"Redis protocol, 50 callers", load("redis50", 100_000, either, 50, 1), commands},
		{"Redis protocol, 8 callers with pipelines of 100", load("redis-pipe", 100_000, either, 8, 100), commands},
		{"HTTP, 256 connections of wrk", load("http", 1000, driver.Credits, 256, 1), []string{viaHTTP}},
		{"256 readers, linearizable", load("reads", 100_000, workload.Mix{Read: 1}, 256, 1), readers},
		{"256 readers, stale", load("stale-reads", 100_000, workload.Mix{Stale: 1}, 256, 1), readers},
		{"256 readers, plain unary gRPC", load("unary-reads", 100_000, workload.Mix{Read: 1}, 256, 1), unary},
		{"bulk: 16 calls of 2,000 transfers", load("bulk", 1_000_000, workload.Mix{Transfer: 1}, 16, 2000), writers},
	}
}
