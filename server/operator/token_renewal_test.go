package operator_test

import (
	"errors"
	"slices"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestARenewedTokenKeepsItsOldSecrets(t *testing.T) {
	m, ctx := servertest.NewForOldData(t, proposal.TokensVersion), fakes.Context(t)
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID))
	m.Now = time.Now() // expired secrets are removed by the proposal's time
	ends := m.Now.Add(time.Hour).UnixNano()
	renew := func(secret byte, oldExpires int64) error {
		hash := [32]byte{secret}
		_, err := service.RenewToken(ctx, &ballastv1.RenewTokenRequest{Name: "shop", Hash: hash[:], Expires: ends, OldExpires: oldExpires})
		return err
	}
	wantValid := func(err error, want ...byte) {
		t.Helper()
		var valid []byte
		for secret := range byte(9) {
			if token, _ := m.Fsm.Token([32]byte{secret}); token.Name == "shop" && token.Ledgers == "usd" && token.Expires == ends {
				valid = append(valid, secret)
			}
		}
		if err != nil || !slices.Equal(valid, want) || m.Fsm.TokenCount() != len(want) || len(m.Fsm.Tokens()) != min(len(want), 1) {
			t.Fatalf("secrets %v, want %v: %v", valid, want, err)
		}
	}
	first := tokens.Token{Name: "shop", Role: 2, Ledgers: "usd", Hash: [32]byte{1}, Expires: ends}
	wantValid(errors.Join(proposer.RaiseVersion(ctx, proposal.Version4), proposer.AddToken(ctx, first)), 1)
	servertest.WantFailure(t, renew(2, 0), codes.FailedPrecondition, "cluster version 5")
	wantValid(proposer.RaiseVersion(ctx, proposal.Version5), 1)
	wantValid(renew(2, 0), 1, 2)
	wantValid(renew(2, 0), 1, 2)
	wantValid(renew(3, ends+1), 1, 2, 3)
	wantValid(renew(4, 1), 4)
	wantValid(renew(5, 0), 4, 5)
	wantValid(proposer.RemoveToken(ctx, "shop"))
	servertest.WantFailure(t, renew(6, 0), codes.NotFound, "no token")
}

func TestOnlyAProgramsTokenIsRenewed(t *testing.T) {
	m, ctx := servertest.New(t, nil), fakes.Context(t)
	proposer := m.OperatorConfig.Commands.(*commit.Proposer)
	service := operator.New(m.OperatorConfig).Tokens(proposer, m.Fsm, uuid.MustParse(servertest.ClusterID))
	m.Now = time.Now()
	ends := m.Now.Add(time.Hour).UnixNano()
	renew := func(name string, role tlsauth.Role) error {
		token := tokens.Token{Name: name, Role: uint8(role), Created: m.Now.UnixNano(), Expires: ends}
		if err := proposer.AddToken(ctx, token); err != nil {
			t.Fatal(err)
		}
		hash := [32]byte{1}
		_, err := service.RenewToken(ctx, &ballastv1.RenewTokenRequest{Name: name, Hash: hash[:], Expires: ends})
		return err
	}
	servertest.WantFailure(t, renew("console-a1b2c3d4.anna", tlsauth.Writer), codes.InvalidArgument, "sign in again")
	servertest.WantFailure(t, renew("console-a1b2c3d4", tlsauth.Reader), codes.InvalidArgument, "sign in again")
	if err := renew("console-frontend", tlsauth.Writer); err != nil {
		t.Error(err)
	}
}
