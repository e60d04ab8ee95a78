package operator

import (
	"context"
	"crypto/sha256"
	"slices"

	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// RevokeToken implements ballastv1.TokenServiceServer. An old secret revokes the newest one too,
// because a thief may have made that with it.
func (t *Tokens) RevokeToken(ctx context.Context, r *ballastv1.RevokeTokenRequest) (*ballastv1.RevokeTokenResponse, error) {
	switch hash := r.GetHash(); {
	case len(hash) > 0 && r.GetName() != "":
		return nil, outcome.Invalid("want either name or hash, found both")
	case len(hash) > 0 && len(hash) != sha256.Size:
		return nil, outcome.Invalid("hash: want 32 bytes, found %d", len(hash))
	}
	answer := &ballastv1.RevokeTokenResponse{}
	err := t.change(ctx, func(ctx context.Context) error {
		token, err := t.toRevoke(r)
		if err != nil {
			return err
		}
		answer.Name, answer.Made = token.Name, t.madeBy(token)
		return t.commands.RemoveToken(ctx, token.Name)
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// toRevoke returns the token that a valid request names.
func (t *Tokens) toRevoke(r *ballastv1.RevokeTokenRequest) (tokens.Token, error) {
	if len(r.GetHash()) == 0 {
		token, exists := t.store.TokenNamed(r.GetName())
		if !exists {
			return token, unknownToken(r.GetName())
		}
		return token, nil
	}
	token, exists := t.store.Token([sha256.Size]byte(r.GetHash()))
	switch {
	case !exists:
		return token, outcome.NotFound("no token has this secret: it is mistyped, was revoked or replaced, or belongs to another " +
			"cluster. ballast token list shows the names of the tokens")
	case token.Replaced && token.Expires <= t.now().UnixNano(): // the token's callers must not stop for a dead secret
		return token, outcome.Precondition("nothing was revoked, because this old secret of the token %s expired at %s. To revoke "+
			"the newer secrets: ballast token revoke %s", token.Name, timetext.Format(token.Expires), token.Name)
	}
	return token, nil
}

// madeBy returns the names of the other tokens with an unexpired secret that a token has made.
func (t *Tokens) madeBy(maker tokens.Token) (names []string) {
	by := tlsauth.Identity{Role: tlsauth.Role(maker.Role), Name: access.TokenName + maker.Name}.String()
	now := t.now().UnixNano()
	for _, secret := range t.store.TokenSecrets() {
		if secret.By == by && secret.Name != maker.Name && secret.Expires > now {
			names = append(names, secret.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
