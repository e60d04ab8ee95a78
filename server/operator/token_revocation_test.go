package operator_test

import (
	"fmt"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func hashOf(secret byte) []byte { return (&[32]byte{secret})[:] }

func TestRevocationBySecret(t *testing.T) {
	m, ctx := servertest.New(t, nil), fakes.Context(t)
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID))
	past, future := time.Now().Add(-time.Minute).UnixNano(), time.Now().Add(time.Hour).UnixNano()
	m.Now = time.Now().Add(-time.Hour)
	secret := func(name string, hash byte, by string, expires int64) tokens.Token {
		return tokens.Token{Name: name, Role: uint8(tlsauth.Operator), Hash: [32]byte{hash}, By: "operator " + by, Expires: expires}
	}
	for _, token := range []tokens.Token{
		secret("deploy", 1, "anna", past), secret("child", 2, "token:deploy", future), secret("ended", 3, "token:deploy", past),
		secret("other", 4, "token:deploy-2", future),
	} {
		testcheck.Must(t, proposer.AddToken(ctx, token))
	}
	for _, token := range []tokens.Token{
		secret("deploy", 5, "bob", future), secret("deploy", 6, "bob", future), secret("child", 7, "bob", future),
	} {
		testcheck.Must(t, proposer.RenewToken(ctx, token, future))
	}
	if list, err := service.ListTokens(ctx, nil); err != nil || len(list.GetTokens()[1].GetSecrets()) != 2 {
		t.Errorf("want two secrets of deploy, and not the expired one: %v, %v", list, err)
	}

	revoke := func(name string, hash []byte) error {
		_, err := service.RevokeToken(ctx, &ballastv1.RevokeTokenRequest{Name: name, Hash: hash})
		return err
	}
	servertest.WantFailure(t, revoke("", hashOf(1)), codes.FailedPrecondition, "nothing was revoked", "deploy")
	servertest.WantFailure(t, revoke("", hashOf(9)), codes.NotFound, "no token has this secret")
	servertest.WantFailure(t, revoke("", []byte{5}), codes.InvalidArgument, "32 bytes")
	servertest.WantFailure(t, revoke("other", hashOf(5)), codes.InvalidArgument, "both")
	answer, err := service.RevokeToken(ctx, &ballastv1.RevokeTokenRequest{Hash: hashOf(5)})
	if got := fmt.Sprint(answer.GetName(), answer.GetMade(), m.Fsm.TokenCount()); err != nil || got != "deploy[child] 4" {
		t.Errorf("revoked, made and left: %s, %v", got, err)
	}

	// This call passed the guard before the revocation.
	waited := tlsauth.As(ctx, tlsauth.Identity{Role: tlsauth.Operator, Name: "token:deploy"})
	_, err = service.CreateToken(waited, &ballastv1.CreateTokenRequest{Name: "unnamed", Role: "operator", Hash: hashOf(8), Expires: future})
	servertest.WantFailure(t, err, codes.Unauthenticated, "revoked")
}

func TestALimitOnRefundsNeedsAChargerAndVersion11(t *testing.T) {
	m, ctx := servertest.NewForOldData(t, proposal.TokensVersion), fakes.Context(t)
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID))
	create := func(role string, within int64) error {
		_, err := service.CreateToken(ctx, &ballastv1.CreateTokenRequest{
			Name: "gateway", Role: role, Hash: hashOf(1), Expires: time.Now().Add(time.Hour).UnixNano(), RefundWithin: within,
		})
		return err
	}
	testcheck.Must(t, proposer.RaiseVersion(ctx, proposal.Version10))
	servertest.WantFailure(t, create("charger", 5), codes.FailedPrecondition, "version 11")
	if proposer.AddToken(ctx, tokens.Token{Name: "past-the-check", Role: 6, RefundWithin: 5}) == nil {
		t.Error("a token was stored without its limit")
	}
	testcheck.Must(t, proposer.RaiseVersion(ctx, proposal.Version11))
	servertest.WantFailure(t, create("writer", 5), codes.InvalidArgument, "charger")
	servertest.WantFailure(t, create("charger", -5), codes.InvalidArgument, "0 or more")
	testcheck.Must(t, create("charger", 5))
}
