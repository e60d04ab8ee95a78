package operator_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// Members of 0.2.0 refuse the 257th token, so all members do until cluster version 3.
func TestTheLimitOfTokensRisesWithTheClusterVersion(t *testing.T) {
	m, ctx := servertest.NewForOldData(t, proposal.TokensVersion), fakes.Context(t)
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID))
	create := func(i int) error {
		name := fmt.Sprint("t-", i)
		hash := sha256.Sum256([]byte(name))
		_, err := service.CreateToken(ctx, &ballastv1.CreateTokenRequest{
			Name: name, Role: "reader", Hash: hash[:], Expires: time.Now().Add(time.Hour).UnixNano(),
		})
		return err
	}
	for i := range tokens.MaxTokensBefore3 {
		if err := create(i); err != nil {
			t.Fatal(err)
		}
	}
	servertest.WantFailure(t, create(tokens.MaxTokensBefore3), codes.FailedPrecondition, "256 tokens", "revoke one")
	if err := proposer.AddToken(ctx, tokens.Token{Name: "past-the-check", Role: 1}); err == nil {
		t.Error("the state machine took one more")
	}
	if err := proposer.RaiseVersion(ctx, proposal.Version3); err != nil {
		t.Fatal(err)
	}
	if err := create(tokens.MaxTokensBefore3); err != nil {
		t.Error(err)
	}
}
