package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
)

const (
	// sessionTime limits the search for a leader that opens or ends a session, and sessionTry the
	// wait for one member, which may hang.
	sessionTime, sessionTry = 10 * time.Second, 3 * time.Second
	sessionPause            = 50 * time.Millisecond
	// maxSessionCalls keeps strangers' browsers from using up the connections of a member port.
	maxSessionCalls = 8
)

var errStarting = errors.New("this member is not ready yet")

// leaderSessions opens and ends the console's sessions by calls to the leader.
type leaderSessions struct{ *consensus }

// Open also waits until this member knows the token, because the browser asks it next.
func (s leaderSessions) Open(ctx context.Context, secret, user string, writes bool) error {
	hash := sha256.Sum256([]byte(secret))
	return s.call(ctx, func(ctx context.Context, leader raftv1.SessionServiceClient) error {
		_, err := leader.OpenSession(ctx, &raftv1.OpenSessionRequest{User: user, Writes: writes, Hash: hash[:]})
		if _, known := s.machine.Token(hash); err == nil && !known {
			return errors.New("this member is behind its leader")
		}
		return err
	})
}

// End leaves a program's token alone. If this member does not know the token, it may be behind, so
// the leader decides.
func (s leaderSessions) End(ctx context.Context, secret string) error {
	hash := sha256.Sum256([]byte(secret))
	if !s.starting.Ended() {
		return errStarting
	}
	if token, known := s.machine.Token(hash); known && !access.IsSession(token) {
		return nil
	}
	return s.call(ctx, func(ctx context.Context, leader raftv1.SessionServiceClient) error {
		_, err := leader.EndSession(ctx, &raftv1.EndSessionRequest{Hash: hash[:]})
		return err
	})
}

// call repeats a call until it succeeds, or sessionTime is over.
func (s leaderSessions) call(ctx context.Context, do func(context.Context, raftv1.SessionServiceClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, sessionTime)
	defer cancel()
	for {
		err := s.try(ctx, do)
		switch {
		case err == nil:
			return nil
		case status.Code(err) == codes.Unimplemented:
			return errors.New("the leader runs an older version: an operator must finish the upgrade")
		case status.Code(err) == codes.ResourceExhausted, wait.For(ctx, sessionPause) != nil:
			return fmt.Errorf("the cluster did not take the change: %s", status.Convert(err).Message())
		}
	}
}

func (s leaderSessions) try(ctx context.Context, do func(context.Context, raftv1.SessionServiceClient) error) error {
	if !s.starting.Ended() {
		return errStarting
	}
	leader, _ := s.raft.LeaderWithID()
	if leader == "" {
		return errors.New("there is no leader")
	}
	return s.callMember(ctx, leader, func(ctx context.Context, conn *grpc.ClientConn) error {
		return do(ctx, raftv1.NewSessionServiceClient(conn))
	})
}

// callMember makes one call at a member address, within sessionTry.
func (co *consensus) callMember(ctx context.Context, at raft.ServerAddress, do func(context.Context, *grpc.ClientConn) error) error {
	ctx, cancel := context.WithTimeout(ctx, sessionTry)
	defer cancel()
	select {
	case co.sessionCalls <- struct{}{}:
		defer func() { <-co.sessionCalls }()
	case <-ctx.Done():
		return ctx.Err()
	}
	conn, err := grpc.NewClient("passthrough:///"+string(at), co.dialer().Options...)
	if err != nil {
		return err
	}
	defer conn.Close()
	return do(ctx, conn)
}
