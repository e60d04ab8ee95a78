package compare

import (
	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The ways to call Ballast. A column is named by its program and such a suffix.
const (
	viaLibrary  = ""
	viaUnary    = "-unary"
	viaRedis    = "-redis"
	viaDecimals = "-decimals"
	viaHTTP     = "-http"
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
	config := func(name string, accounts int, mix workload.Mix, callers, operations int) workload.Config {
		return workload.Config{Name: name, Accounts: accounts, Mix: mix, Callers: callers, Operations: operations}
	}
	either := workload.Mix{Credit: 1, Debit: 1}
	writers := []string{viaLibrary, redisIncr, redisScript, postgres, raftAlone}
	readers := []string{viaLibrary, redisIncr, postgres}
	commands := []string{viaRedis, redisIncr, redisScript, viaLibrary}
	unary := []string{viaUnary, viaLibrary}
	return []loadCase{
		{"256 callers, one operation each", config("callers256", 100_000, driver.Mixed, 256, 1), writers},
		{"256 callers, plain unary gRPC", config("unary256", 100_000, driver.Mixed, 256, 1), unary},
		{"one caller", config("lone", 100_000, driver.Mixed, 1, 1), writers},
		{"Redis protocol, 50 callers", config("redis50", 100_000, either, 50, 1), commands},
		{"Redis protocol, 8 callers with pipelines of 100", config("redis-pipe", 100_000, either, 8, 100), commands},
		{"Redis protocol, 50 callers with decimals", config("redis-float", 100_000, either, 50, 1), []string{viaDecimals, viaRedis}},
		{"HTTP, 256 connections of wrk", config("http", 1000, driver.Credits, 256, 1), []string{viaHTTP}},
		{"256 readers, linearizable", config("reads", 100_000, workload.Mix{Read: 1}, 256, 1), readers},
		{"256 readers, stale", config("stale-reads", 100_000, workload.Mix{Stale: 1}, 256, 1), readers},
		{"256 readers, plain unary gRPC", config("unary-reads", 100_000, workload.Mix{Read: 1}, 256, 1), unary},
		{"bulk: 16 calls of 2,000 transfers", config("bulk", 1_000_000, workload.Mix{Transfer: 1}, 16, 2000), writers},
	}
}
