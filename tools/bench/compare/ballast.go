package compare

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/admin/workload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Ballast is a cluster of three ballastd processes. It is a System and an Observer.
type Ballast struct {
	// Program is the path of ballastd.
	Program string
	// Port is the first of its ports, see ballast dev.
	Port int

	cluster *devcluster.Cluster
	unary   *workload.UnaryTarget
	redis   redisTarget
	env     Env
	leader  string
	httpAt  string // the leader's HTTP address
	http    *http.Client
}

// Name returns ballast.
func (*Ballast) Name() string { return Ours }

// Start starts the members and waits for a leader.
func (b *Ballast) Start(ctx context.Context, env Env) (err error) {
	b.env = env
	b.http = &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableCompression: true}}
	b.cluster, err = devcluster.Start(ctx, devcluster.Config{
		Dir: env.Dir, Program: b.Program, Shape: devcluster.Shape{Port: b.Port, Nodes: 3}, LogStore: env.LogStore, Tell: env.Tell,
	})
	if err != nil {
		return err
	}
	for _, m := range b.cluster.Members() {
		if m.Name == b.cluster.Leader() {
			b.redis, b.httpAt = newRedisTarget(m.RedisAddress), m.HTTPAddress
			b.unary, err = workload.NewUnaryTarget(m.ClientAddress)
		}
	}
	b.leader = b.cluster.Leader()
	return err
}

// Settings returns the settings that are not the default.
func (b *Ballast) Settings() []string {
	return []string{
		"three members, log_store " + b.env.LogStore +
			", everything else as by default: every write fsynced by each member, acknowledged once two have it",
		"operation ids remembered, journal and snapshots on; GOMAXPROCS of each member, and of the load generator, " +
			"is its share of the processors",
	}
}

// Prepare makes accounts whose floor is far below zero.
func (b *Ballast) Prepare(ctx context.Context, accounts int) error {
	return workload.Prepare(ctx, b.cluster.Client(), accounts)
}

// Verify requires three members, all voters, and the same leader as at the start, because plain
// unary calls go to that one.
func (b *Ballast) Verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	leader, voters := "", 0
	for _, answer := range b.cluster.Client().Operator().StatusOfAll(ctx) {
		if answer.Err != nil {
			return answer.Err
		}
		if answer.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER {
			leader = answer.Status.GetName()
			voters = 0
			for _, m := range answer.Status.GetMembers() {
				if m.GetRole() == ballastv1.Role_ROLE_VOTER {
					voters++
				}
			}
		}
	}
	if leader != b.leader || voters != 3 {
		return fmt.Errorf("%d voters led by %q, expected 3 led by %q as at the start", voters, leader, b.leader)
	}
	return nil
}

// PIDs returns the process ids of the members.
func (b *Ballast) PIDs() []int {
	if b.cluster == nil {
		return nil
	}
	return b.cluster.PIDs()
}

// Targets returns the client library, plain unary gRPC, the Redis protocol and HTTP.
func (b *Ballast) Targets() []Target {
	promise := "idempotent by operation id; on the disks of two of three"
	if b.cluster == nil { // only the names are needed
		return []Target{{Name: Ours}, {Name: OursUnary}, {Name: OursRedis}, {Name: OursHTTP}}
	}
	library := workload.NewClientTarget(b.cluster.Client())
	targets := []Target{
		{Name: Ours, Promise: promise + "; client library", Target: library},
		{Name: OursUnary, Promise: promise + "; a unary gRPC call each", Target: b.unary},
		{Name: OursRedis, Promise: promise + "; Redis commands", Target: b.redis},
	}
	if hasWrk() {
		targets = append(targets, Target{Name: OursHTTP, Promise: promise + "; HTTP requests", Load: wrkLoad(b.env.Dir, b.httpAt)})
	}
	return targets
}

// Stop stops the members.
func (b *Ballast) Stop() error {
	var err error
	if b.unary != nil {
		err = errors.Join(b.unary.Close(), b.redis.Close())
	}
	if b.cluster != nil {
		b.cluster.Stop()
	}
	if b.http != nil {
		b.http.CloseIdleConnections()
	}
	return err
}

// Observe reads the members' metrics.
func (b *Ballast) Observe(ctx context.Context) (Observation, error) {
	o := Observation{Counters: map[string]float64{}, Levels: map[string]float64{}}
	var errs []error
	for _, m := range b.cluster.Members() {
		metrics, err := scrape(ctx, b.http, "http://"+m.OperatorAddress+"/metrics")
		if err != nil {
			errs = append(errs, fmt.Errorf("metrics of %s: %w", m.Name, err))
			continue
		}
		o.Counters[ServerBytes] += metrics.value("go_memstats_alloc_bytes_total")
		o.Counters[ServerCount] += metrics.value("go_memstats_mallocs_total")
		o.Counters[GCShare] += metrics.value("go_cpu_classes_gc_total_cpu_seconds_total")
		o.Counters[LogEntries] = max(o.Counters[LogEntries], metrics.value("ballast_raft_last_index"))
		o.Levels[QueueBytes] = max(o.Levels[QueueBytes], metrics.value("ballast_queue_bytes"))
	}
	return o, errors.Join(errs...)
}
