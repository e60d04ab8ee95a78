// Package redisnode sets up and calls Redis with Ballast's promise, for the benchmarks that measure
// both. Every write is in an AOF that is fsynced before the answer, and the caller waits until one
// replica has it (WAIT 1). Redis 7.0 counts a replica that has received the write. With the same
// AOF setting, a replica's fsync comes before its acknowledgement, in the same turn of its event
// loop.
package redisnode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/childproc"
)

const (
	// Program is the name of the server's program.
	Program = "redis-server"
	// Timeout limits a call. It is long, because slow answers must be measured and not fail.
	Timeout = time.Minute

	connections = 256
)

// Configure makes a server's directory, and returns how to start it. master is the port of its
// master; 0 means that it is the master.
func Configure(program, dir string, port, master int) (childproc.Spec, error) {
	lines := []string{
		"bind 127.0.0.1", fmt.Sprintf("port %d", port), fmt.Sprintf("dir %q", dir), "daemonize no",
		"appendonly yes", "appendfsync always", "no-appendfsync-on-rewrite no", `save ""`,
		"repl-diskless-sync yes", "repl-diskless-sync-delay 0", "replica-read-only yes",
		// Otherwise a master would wait for replicas, which end at the same time, and a replica
		// that writes its first AOF would never end.
		"shutdown-on-sigterm nosave now force",
	}
	if master != 0 {
		lines = append(lines, fmt.Sprintf("replicaof 127.0.0.1 %d", master))
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return childproc.Spec{}, err
	}
	config := filepath.Join(dir, "redis.conf")
	spec := childproc.Spec{Path: program, Args: []string{config}, LogFile: filepath.Join(dir, "log")}
	return spec, os.WriteFile(config, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// NewClient returns a client of the server at port. It repeats no call.
func NewClient(port int) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: fmt.Sprintf("127.0.0.1:%d", port), PoolSize: connections, MaxRetries: -1, ReadTimeout: Timeout, DisableIdentity: true,
		ContextTimeoutEnabled: true,
	})
}

// Info returns a section of INFO; empty if it is not available.
func Info(ctx context.Context, node *redis.Client, section string) map[string]string {
	fields := map[string]string{}
	text, _ := node.Info(ctx, section).Result()
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			fields[name] = value
		}
	}
	return fields
}

// Verify requires a working, synchronous AOF on each server, and all replicas in step with the
// master, which is the first.
func Verify(ctx context.Context, nodes []*redis.Client) error {
	for i, node := range nodes {
		fsync, err := node.ConfigGet(ctx, "appendfsync").Result()
		if err != nil {
			return err
		}
		aof := Info(ctx, node, "persistence")
		if fsync["appendfsync"] != "always" || aof["aof_enabled"] != "1" || aof["aof_last_write_status"] != "ok" {
			return fmt.Errorf("node %d: appendfsync %q, aof_enabled %q, aof_last_write_status %q; expected always, 1, ok",
				i+1, fsync["appendfsync"], aof["aof_enabled"], aof["aof_last_write_status"])
		}
	}
	replication := Info(ctx, nodes[0], "replication")
	for i := range len(nodes) - 1 {
		if line := replication[fmt.Sprintf("slave%d", i)]; !strings.Contains(line, "state=online") {
			return fmt.Errorf("replica %d of the master is %q, expected one that is online", i, line)
		}
	}
	return nil
}

// Settled is Verify, and also requires that every AOF starts with the whole state. Before that, a
// replica could not start from its disk, and does not stop gracefully either.
func Settled(ctx context.Context, nodes []*redis.Client) error {
	for i, node := range nodes {
		if i > 0 && !InStep(ctx, node) {
			return fmt.Errorf("node %d does not have the master's state yet", i+1)
		}
		aof := Info(ctx, node, "persistence")
		if aof["aof_rewrite_in_progress"] != "0" || aof["aof_rewrite_scheduled"] != "0" || aof["loading"] != "0" {
			return fmt.Errorf("node %d is still writing or reading its first AOF", i+1)
		}
	}
	return Verify(ctx, nodes)
}

// InStep reports whether a replica has loaded its master's state and follows it.
func InStep(ctx context.Context, replica *redis.Client) bool {
	return Info(ctx, replica, "replication")["master_link_status"] == "up"
}

// Fill gives every account of a workload a balance of 0.
func Fill(ctx context.Context, master *redis.Client, accounts int) error {
	const batch = 1000
	for first := 0; first < accounts; first += batch {
		var pairs []any
		for i := first; i < min(first+batch, accounts); i++ {
			pairs = append(pairs, workload.AccountID(i), 0)
		}
		if err := master.MSet(ctx, pairs...).Err(); err != nil {
			return err
		}
	}
	return nil
}

// Exec runs a pipeline followed by WAIT, and returns an error if no replica has the changes.
func Exec(ctx context.Context, pipe redis.Pipeliner) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	wait := pipe.Do(ctx, "WAIT", 1, Timeout.Milliseconds())
	if _, err := pipe.Exec(ctx); err != nil {
		return err
	}
	replicas, err := wait.Int()
	if err == nil && replicas < 1 {
		err = errors.New("WAIT answers that no replica has the write, expected at least 1")
	}
	return err
}
