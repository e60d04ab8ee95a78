package pgsink

import (
	"cmp"
	"context"
	"iter"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// RunWorker runs a sink on a cluster. Unless it is to end soon, it reports to the leader as
// DATABASE.SCHEMA, with the certificate and the state of w.
func RunWorker(ctx context.Context, cluster *client.Client, heartbeat time.Duration, c Config, w workers.Worker) error {
	from := clientFeed{cluster, heartbeat}
	c.readFrom(cluster)
	if c.Once {
		return Run(ctx, from, c)
	}
	name, err := c.WorkerName()
	if err != nil {
		return err
	}
	w.Kind = workerkind.Postgres
	w.Name = name
	w.Logger = c.Logger
	w.Work = func(ctx context.Context) error { return Run(ctx, Current{from, from.leaderAnswers}, c) }
	return workers.Run(ctx, cluster, w)
}

// WorkerName returns the name under which the sink reports.
func (c *Config) WorkerName() (string, error) {
	server, err := c.Env.Config(c.Connect)
	if err != nil {
		return "", err
	}
	return cmp.Or(server.Database, server.User) + "." + c.Schema, nil
}

// readFrom lets the sink ask a cluster for what entries do not have.
func (c *Config) readFrom(cluster *client.Client) {
	c.Codes = func(ctx context.Context, ledger string) (client.Codes, error) { return cluster.Codes(ctx, ledger) }
	c.Accounts = func(ctx context.Context, ids []string) ([]*ballastv1.Account, error) {
		answer, err := cluster.Accounts(ctx, ids)
		return answer.GetAccounts(), err
	}
}

// ReportTo makes the sink with this configuration report to a monitor.
func (c *Config) ReportTo(m *workers.SinkMonitor) {
	m.Set(workers.SinkStatus{Schema: c.Schema, Cluster: c.ClusterID})
	progress := c.Progress
	c.Progress = func(at, newest uint64) {
		m.Change(func(status *workers.SinkStatus) {
			status.Position = at
			status.Newest = newest
			status.At = time.Now().UTC()
			status.Waiting = false
		})
		if progress != nil {
			progress(at, newest)
		}
	}
	c.Failed = func(err error) {
		m.Change(func(status *workers.SinkStatus) {
			status.Waiting = true
			status.LastError = err.Error()
			status.LastErrorAt = time.Now().UTC()
		})
	}
	c.Standby = func(standby bool) {
		m.Change(func(status *workers.SinkStatus) { status.Standby, status.Waiting = standby, status.Waiting && !standby })
	}
	c.Newest = func(newest uint64) {
		m.Change(func(status *workers.SinkStatus) { status.Newest, status.At = newest, time.Now().UTC() })
	}
}

// clientFeed adapts the client library to a sink.
type clientFeed struct {
	c    *client.Client
	beat time.Duration
}

// Watch implements Feed.
func (f clientFeed) Watch(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return f.c.Watch(ctx, client.From(from), client.WithHeartbeat(f.beat))
}

// leaderAnswers takes less time than a heartbeat, so that heartbeats do not queue up.
func (f clientFeed) leaderAnswers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, f.beat/2)
	defer cancel()
	_, err := f.c.CommittedIndex(ctx)
	return err == nil
}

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
