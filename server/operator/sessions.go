package operator

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/tlsauth"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

const (
	// sessionsPerUser is how many browsers one person can be signed in with.
	sessionsPerUser = 8
	// removedPerSession limits how many old sessions a new one removes, because each is a commit.
	removedPerSession = 4
	// byLogin starts the name of the maker of a session's token. No caller's name starts so.
	byLogin = "login at "
)

// Sessions is the session service. It trusts its callers, which are members.
type Sessions struct {
	raftv1.UnimplementedSessionServiceServer
	Tokens *Tokens
	// Audit records the start of a call, and returns what records its end.
	Audit func(ctx context.Context, call, request string) (ended func(error))
}

// OpenSession implements raftv1.SessionServiceServer.
func (s Sessions) OpenSession(ctx context.Context, r *raftv1.OpenSessionRequest) (*raftv1.OpenSessionResponse, error) {
	if user := r.GetUser(); user == "" || callername.UserOfLogin(user) != user || len(r.GetHash()) != len(tokens.Token{}.Hash) {
		return nil, outcome.Invalid("want a user's name and a hash of 32 bytes, found %q and %d bytes", outcome.Clip(user), len(r.GetHash()))
	}
	role := tlsauth.Reader
	if r.GetWrites() {
		role = tlsauth.Writer
	}
	by, now := byLogin+access.Caller(ctx), s.Tokens.now()
	made := tokens.Token{
		Name: callername.NewSessionToken(r.GetUser()), Role: uint8(role), Hash: [32]byte(r.GetHash()), Cluster: s.Tokens.cluster,
		Created: now.UnixNano(), Expires: now.Add(callername.SessionTime).UnixNano(), By: by[:min(len(by), tokens.MaxBy)],
	}
	err := s.Tokens.change(ctx, func(ctx context.Context) (err error) {
		if _, exists := s.find(r.GetHash()); exists {
			return nil
		}
		ended := s.Audit(ctx, raftv1.SessionService_OpenSession_FullMethodName, fmt.Sprintf(`{"name":%q,"role":%q}`, made.Name, role))
		defer func() { ended(err) }()
		if err := s.makeRoom(ctx, r.GetUser()); err != nil {
			return err
		}
		return s.Tokens.commands.AddToken(ctx, made)
	})
	return &raftv1.OpenSessionResponse{}, err
}

// makeRoom removes the user's oldest session if there are too many, and some that have expired.
// Sessions get at most half of all tokens, so that an operator can always make one.
func (s Sessions) makeRoom(ctx context.Context, user string) error {
	var own, old []tokens.Token
	all, now := s.all(), s.Tokens.now().UnixNano()
	for _, t := range all {
		if t.Expires <= now {
			old = append(old, t)
		} else if callername.UserOfToken(t.Name) == user {
			own = append(own, t)
		}
	}
	old = old[:min(len(old), removedPerSession)]
	if len(own) >= sessionsPerUser {
		old = append(old, slices.MinFunc(own, func(a, b tokens.Token) int { return cmp.Compare(a.Expires, b.Expires) }))
	}
	for _, t := range old {
		if err := s.Tokens.commands.RemoveToken(ctx, t.Name); err != nil {
			return err
		}
	}
	limit := fsm.MaxTokens(s.Tokens.operator.cfg.Store.ClusterVersion())
	if len(all)-len(old) >= limit/2 || s.Tokens.store.TokenCount() >= limit {
		return outcome.NotDone(codes.ResourceExhausted, "there is no room for another session: an operator must revoke tokens")
	}
	return nil
}

// EndSession implements raftv1.SessionServiceServer.
func (s Sessions) EndSession(ctx context.Context, r *raftv1.EndSessionRequest) (*raftv1.EndSessionResponse, error) {
	err := s.Tokens.change(ctx, func(ctx context.Context) error {
		session, exists := s.find(r.GetHash())
		if !exists {
			return nil
		}
		ended := s.Audit(ctx, raftv1.SessionService_EndSession_FullMethodName, fmt.Sprintf(`{"name":%q}`, session.Name))
		err := s.Tokens.commands.RemoveToken(ctx, session.Name)
		ended(err)
		return err
	})
	return &raftv1.EndSessionResponse{}, err
}

// all returns the sessions from the company's login.
func (s Sessions) all() []tokens.Token {
	return slices.DeleteFunc(s.Tokens.store.Tokens(), func(t tokens.Token) bool { return !strings.HasPrefix(t.By, byLogin) })
}

func (s Sessions) find(hash []byte) (tokens.Token, bool) {
	if len(hash) != sha256.Size {
		return tokens.Token{}, false
	}
	t, exists := s.Tokens.store.Token([sha256.Size]byte(hash))
	return t, exists && access.IsSession(t)
}
