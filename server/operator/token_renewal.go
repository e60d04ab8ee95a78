package operator

import (
	"cmp"
	"context"
	"math"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// RenewToken implements ballastv1.TokenRenewalServiceServer.
func (t *Tokens) RenewToken(ctx context.Context, r *ballastv1.RenewTokenRequest) (*ballastv1.RenewTokenResponse, error) {
	if err := t.checkSecret(r.GetHash(), r.GetExpires()); err != nil {
		return nil, err
	}
	by := access.Caller(ctx)
	err := t.change(ctx, func(ctx context.Context) error {
		if err := t.operator.requireVersion("renewing a token", proposal.Version5); err != nil {
			return err
		}
		token, exists := t.store.TokenNamed(r.GetName())
		switch {
		case !exists:
			return unknownToken(r.GetName())
		case access.IsSession(token):
			return outcome.Invalid("%s is a session of the console, which cannot be renewed: sign in again", token.Name)
		case token.Hash == [32]byte(r.GetHash()): // a retry
			return nil
		case t.store.TokenCount() >= tokens.MaxTokens:
			return outcome.Precondition("the cluster has %d secrets, which is its limit: revoke a token first", tokens.MaxTokens)
		}
		token.Hash = [32]byte(r.GetHash())
		token.Created, token.Expires = t.now().UnixNano(), r.GetExpires()
		token.Cluster = t.cluster
		token.By = by
		return t.commands.RenewToken(ctx, token, cmp.Or(r.GetOldExpires(), math.MaxInt64))
	})
	if err != nil {
		return nil, err
	}
	renewed, _ := t.store.TokenNamed(r.GetName())
	return &ballastv1.RenewTokenResponse{Token: t.proto(renewed)}, nil
}
