// Package redis serves the Redis protocol, for programs that keep balances in Redis. It only
// translates. A command becomes a call of the client library, which finds the leader. The outcome
// becomes a reply that makes Redis clients do the right thing by themselves: they repeat a write if
// its answer is missing, and after some errors. docs/guides/redis.md is the user's guide.
package redis

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/unindexed"
)

// PlainWrites says which changes are accepted without an id. A client may repeat such changes by
// itself.
type PlainWrites string

// Values of PlainWrites.
const (
	RefusePlain  PlainWrites = "refuse"
	PlainCredits PlainWrites = "credits"
	AllPlain     PlainWrites = "all"
)

// DefaultAnswerTime is shorter than the time that clients wait for an answer, which is 3 s or more.
// A client that gets no answer sends the command again.
const DefaultAnswerTime = 2500 * time.Millisecond

// Config configures a Server.
type Config struct {
	// Connect makes the client for the caller with this token. The token is empty without TLS, and
	// all callers are the same.
	Connect func(token string) (*client.Client, error)
	// Check returns why a token is refused. It is nil without TLS, and then no token is needed.
	Check func(ctx context.Context, token string) error
	// Scales spares a change the call that asks the leader for its scale. May be nil.
	Scales callers.Scales
	// Failed is called for each command that fails on its way in, with its token if it has one. May
	// be nil.
	Failed func(conn net.Conn, cause callfailures.Cause, token string)
	// Name is this member's name, and Address its configured address, which Sentinel clients
	// receive.
	Name, Address string
	// Leader returns the name of the leader; empty if this member knows none, or refuses all calls.
	Leader func() string
	// ElectionTime is how long an ordinary election may take. Less than a second counts as one.
	ElectionTime time.Duration
	// Members returns the number of the cluster's members, or 0 if it is unknown.
	Members func() int
	// LeaderIsMaster makes Sentinel clients go to the leader. Otherwise they stay with this member.
	LeaderIsMaster bool
	// ConnectAsMember makes a client that may ask all members for their status.
	ConnectAsMember func() (*client.Client, error)
	// AnswerTime limits how long a command waits for the cluster. 0 means DefaultAnswerTime.
	AnswerTime time.Duration
	// Now answers TIME. nil means time.Now.
	Now func() time.Time
	// Ready reports whether this member has started.
	Ready func() bool
	// Keys maps keys to accounts.
	Keys keys.Rules
	// Plain says how to treat changes without an id.
	Plain PlainWrites
	// TTL is the remaining lifetime that programs see for an account. 0 means no expiry. Accounts
	// never really expire.
	TTL time.Duration
	// Ledger is the ledger of accounts that SET ... NX opens. If it is empty, SET opens none.
	Ledger string
	// Scripts are the declared scripts.
	Scripts scripts.Scripts
	Logger  hclog.Logger
	// Panics records the panics of commands and of the door's background work.
	Panics *panics.Recorder
}

// Server serves one address.
type Server struct {
	config  Config
	callers *callers.Callers
	// calls is the context of all calls. endCalls cancels it.
	calls    context.Context
	endCalls context.CancelFunc
	// serving ends when Close starts.
	serving context.Context
	stop    context.CancelFunc
	lastID  atomic.Int64 // number of the newest connection
	refused refusedScripts
	// peers and masterNames serve Sentinel clients.
	peers       peers
	masterNames masterNames
	// leaderLost is when this member lost its leader; nil while it has one.
	leaderLost atomic.Pointer[time.Time]
	watching   sync.WaitGroup

	mu       sync.Mutex
	open     map[*session]bool
	sessions sync.WaitGroup
}

// New makes a server. It answers nothing before Serve, and must be closed.
func New(cfg Config) *Server {
	cfg.AnswerTime = cmp.Or(cfg.AnswerTime, DefaultAnswerTime)
	cfg.ElectionTime = max(cfg.ElectionTime, minElectionTime)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Server{
		config: cfg, callers: callers.New(cfg.Connect), open: map[*session]bool{},
		refused: refusedScripts{byHash: map[string]*SeenScript{}},
	}
	s.peers.connect, s.peers.polled, s.peers.panics = cfg.ConnectAsMember, s.wakeSubscribers, cfg.Panics
	s.calls, s.endCalls = context.WithCancel(unindexed.WithoutRetry(context.Background()))
	s.serving, s.stop = context.WithCancel(s.calls)
	if cfg.Leader != nil {
		s.watching.Go(func() { cfg.Panics.Loop(sentinelWork, s.watchLeader)(s.serving) })
	}
	return s
}

// Serve answers the connections of a listener until Close.
func (s *Server) Serve(on net.Listener) error {
	defer context.AfterFunc(s.serving, func() { _ = on.Close() })() // Accept returns the error
	for {
		conn, err := on.Accept()
		switch {
		case err == nil:
			s.startSession(conn)
		case s.serving.Err() != nil:
			return nil
		default:
			return err
		}
	}
}

// startSession serves a connection in its own goroutine.
func (s *Server) startSession(conn net.Conn) {
	c := newSession(s, conn)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.serving.Err() != nil {
		_ = conn.Close() // nothing was sent on it
		return
	}
	s.open[c] = true
	s.sessions.Go(func() {
		defer s.endSession(c)
		if err := c.serveContained(); err != nil {
			s.config.Logger.Debug("a connection ended", "address", conn.RemoteAddr(), "error", err)
		}
	})
}

func (s *Server) endSession(c *session) {
	_ = c.conn.Close() // the caller may have left
	if c.caller != nil {
		s.callers.Leave(c.caller)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, c)
}

func (s *Server) wakeSubscribers() {
	s.wakeIf(func(c *session) bool { return c.subscribed.Load() })
}

func (s *Server) wakeIf(concerned func(*session) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		if concerned(c) {
			c.wake()
		}
	}
}

// closeGrace is how long connections have to send the answers of calls that Close has cancelled.
const closeGrace = 250 * time.Millisecond

// Close stops listening and ends idle connections. The others may answer the commands that have
// arrived until ctx ends. Then their calls are cancelled and they send that as the answer.
func (s *Server) Close(ctx context.Context) error {
	s.mu.Lock()
	s.stop()
	for c := range s.open {
		c.wake()
	}
	s.mu.Unlock()
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		s.sessions.Wait()
	}()
	if !closedBy(ctx, answered) {
		s.endCalls()
		late, cancel := context.WithTimeout(context.Background(), closeGrace)
		defer cancel()
		if !closedBy(late, answered) {
			s.mu.Lock()
			for c := range s.open {
				_ = c.conn.Close() // its caller does not read
			}
			s.mu.Unlock()
			<-answered
		}
	}
	s.endCalls()
	s.peers.polling.Wait()
	s.watching.Wait()
	if err := s.callers.Close(); err != nil {
		return fmt.Errorf("close the callers' clients: %w", err)
	}
	return nil
}

// closedBy waits until a channel is closed. It returns false if the context ended first.
func closedBy(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	case <-ctx.Done():
		return false
	}
}
