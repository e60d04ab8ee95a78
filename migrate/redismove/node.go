package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/migrate/redisbook"
)

// replicaPatience is how long a survey waits for a server that is not the primary. After that,
// surveys do not wait for the server until it has answered.
const replicaPatience = time.Second

// node is one address, as the last survey found it.
type node struct {
	server *redisbook.Server
	// proven means that the operator has named the address, or that the server there has shown the
	// primary's replication id. The mover changes no other server.
	proven bool
	// adopted is the run id of the last process at this address that was ours.
	adopted string
	// listed means that one of our servers names the address, and asReplica that it names a
	// replica.
	listed, asReplica bool
	slow              bool
	// probe gets the result of the read that is under way, which owns the connection; nil if none
	// is.
	probe  chan state
	cancel context.CancelFunc
	state
}

// state is the result of reading a server.
type state struct {
	conn   redis.Conn
	err    error
	took   time.Duration
	info   redisbook.Info
	marker int64 // 0: none
	move   moveState
	config map[string]string // empty if the server refuses CONFIG
	stats  string            // INFO commandstats; empty if the server refuses that
}

// calls returns how often the server has run a command, such as "swapdb" or "config|set".
func (s *state) calls(command string) int {
	_, text, _ := strings.Cut(s.stats, "cmdstat_"+command+":calls=")
	text, _, _ = strings.Cut(text, ",")
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0
	}
	return n
}

// mayHaveEvicted reports whether the server may have dropped a key for lack of memory in a recent
// period. A count of 0 says nothing about the time before a restart, a failover or a reset.
func (s *state) mayHaveEvicted(keyExpires bool, period time.Duration) bool {
	policy := s.info["maxmemory_policy"]
	switch {
	case strings.HasPrefix(policy, "volatile-") && !keyExpires:
		return false
	case cmp.Or(s.info["evicted_keys"], "0") != "0":
		return true
	case policy == "noeviction", s.info["maxmemory"] == "0":
		return false
	}
	uptime, err := time.ParseDuration(s.info["uptime_in_seconds"] + "s")
	wasPromoted := cmp.Or(s.info["second_repl_offset"], "-1") != "-1"
	return err != nil || uptime < period || wasPromoted || s.calls("config|resetstat") > 0
}

// identity changes when the server's data may have changed without a report. SWAPDB sends none.
func (n *node) identity() string { return fmt.Sprint(n.info["run_id"], " ", n.calls("swapdb")) }

// ask reads the state of servers, all at the same time.
func (s *servers) ask(ctx context.Context, nodes []*node) {
	for _, n := range nodes {
		n.startProbe(ctx, s.markerKey)
	}
	patience, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	for _, n := range nodes {
		switch {
		case n.server.Address() == s.notes.Primary:
			n.awaitProbe(ctx)
		case !n.slow:
			n.slow = !n.awaitProbe(patience) && ctx.Err() == nil
		}
	}
}

// startProbe starts a read, unless one is under way.
func (n *node) startProbe(ctx context.Context, markerKey string) {
	if n.probe != nil && len(n.probe) == 0 {
		return
	}
	if n.probe != nil {
		n.take(<-n.probe)
	}
	ctx, n.cancel = context.WithCancel(context.WithoutCancel(ctx))
	result, conn := make(chan state, 1), n.conn
	n.probe, n.conn = result, nil
	go func() {
		started, read := time.Now(), state{conn: conn}
		read.err = read.read(ctx, n.server, markerKey)
		if read.err != nil && conn != nil { // the server may have closed it as idle
			read.disconnect()
			read.err = read.read(ctx, n.server, markerKey)
		}
		if read.err != nil {
			read.disconnect()
			read.err = n.server.Explain(read.err)
		}
		read.took = time.Since(started)
		result <- read
	}()
}

// awaitProbe reports whether the read has ended in time.
func (n *node) awaitProbe(ctx context.Context) bool {
	select {
	case read := <-n.probe:
		n.take(read)
		return true
	case <-ctx.Done():
	}
	if len(n.probe) > 0 {
		n.take(<-n.probe)
		return true
	}
	n.err = fmt.Errorf("%s has not answered in time", n.server)
	return false
}

func (n *node) take(read state) {
	n.cancel()
	n.state, n.probe = read, nil
	n.slow = read.err != nil && read.took > replicaPatience
}

func (n *node) close() {
	if n.probe != nil {
		n.cancel()
		n.take(<-n.probe)
	}
	n.disconnect()
}

func (s *state) read(ctx context.Context, server *redisbook.Server, markerKey string) (err error) {
	if s.conn == nil {
		s.conn, err = server.Dial(ctx)
	}
	if err == nil {
		s.info, err = redisbook.ReadInfo(ctx, s.conn)
	}
	switch {
	case err != nil:
		return err
	case s.info.Mode() == "sentinel":
		return s.info.CheckSource()
	case s.info.Mode() == "cluster":
		return errors.New("the server is a node of a Redis cluster, which the mover cannot follow. Use ballast import redis")
	}
	s.marker, err = readMarker(ctx, s.conn, markerKey)
	if err != nil {
		return err
	}
	s.stats, err = redis.String(redis.DoContext(s.conn, ctx, "INFO", "commandstats"))
	if err != nil && !errors.As(err, new(redis.Error)) {
		return err
	}
	s.config, err = redis.StringMap(redis.DoContext(s.conn, ctx, "CONFIG", "GET", "min-replicas-*"))
	if err != nil && !errors.As(err, new(redis.Error)) { // only the fence needs it
		return err
	}
	// The state is read last, so that it explains a fence which an operator has just lifted.
	s.move, err = readState(ctx, s.conn, markerKey)
	return err
}

func (s *state) disconnect() {
	if s.conn != nil {
		_ = s.conn.Close() // all answers were read
		s.conn = nil
	}
}
