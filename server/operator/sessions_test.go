package operator_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// Staff sign in every day, and no operator tidies up after them.
// The limit of cluster version 2 is small enough to reach quickly.
func TestSessionsLeaveRoomForOtherTokens(t *testing.T) {
	m, ctx := servertest.NewForOldData(t, proposal.TokensVersion), fakes.Context(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.Sessions{
		Tokens: operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID)),
		Audit:  func(context.Context, string, string) func(error) { return func(error) {} },
	}
	hash := func(secret string) []byte { sum := sha256.Sum256([]byte(secret)); return sum[:] }
	exists := func(secret string) bool { _, known := m.Fsm.Token([32]byte(hash(secret))); return known }
	open := func(user, secret string) error {
		_, err := service.OpenSession(ctx, &raftv1.OpenSessionRequest{User: user, Hash: hash(secret)})
		return err
	}
	for name, by := range map[string]string{"expired session": "login at member n", "expired token": "operator ops"} {
		must(proposer.AddToken(ctx, tokens.Token{Name: name, Role: 1, Hash: [32]byte(hash(name)), Expires: 1, By: by}))
	}

	must(open("bob", "bob"))
	must(open("bob", "bob"))
	if m.Fsm.TokenCount() != 2 || exists("expired session") || !exists("expired token") {
		t.Errorf("after a call and its retry: %+v", m.Fsm.Tokens())
	}
	for i := range 20 {
		must(open("anna@example.com", fmt.Sprint(i)))
	}
	if m.Fsm.TokenCount() != 2+8 || exists("11") || !exists("12") || !exists("bob") {
		t.Errorf("after 20 sessions of one person: %+v", m.Fsm.Tokens())
	}

	for i := 9; i < tokens.MaxTokensBefore3/2; i++ {
		must(open(fmt.Sprint("user-", i), fmt.Sprint("of user ", i)))
	}
	servertest.WantFailure(t, open("late", "late"), codes.ResourceExhausted, "no room")
	servertest.WantFailure(t, open("anna: b", "b"), codes.InvalidArgument, "a user's name")
	_, err := service.Tokens.CreateToken(ctx, &ballastv1.CreateTokenRequest{
		Name: "console-abcdefgh.anna", Role: "writer", Hash: hash("link"), Expires: time.Now().Add(time.Hour).UnixNano(),
	})
	must(err)

	for _, secret := range []string{"bob", "bob", "link", "expired token"} {
		_, err := service.EndSession(ctx, &raftv1.EndSessionRequest{Hash: hash(secret)})
		must(err)
	}
	if exists("bob") || exists("link") || !exists("expired token") {
		t.Errorf("the session exists: %v; the link's: %v; a program's token: %v", exists("bob"), exists("link"), exists("expired token"))
	}
}
