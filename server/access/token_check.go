package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"
	"uuid"

	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// TokenCheck checks callers' tokens, and the role worker, against this member's state.
type TokenCheck struct {
	Cluster uuid.UUID
	// Started reports whether the member is up. Until then, the other functions are not called.
	Started func() bool
	// Token returns the token that has a secret with this hash.
	Token func(hash [32]byte) (tokens.Token, bool)
	// ClusterVersion returns the cluster version in this member's state.
	ClusterVersion func() uint32
	// Precautions says whether a restore is unfinished.
	Precautions func() roster.Precautions
	// Uninformed returns why this member may not know which tokens are valid, or "".
	Uninformed func() string
	// Leader returns the leader that this member knows, or nil.
	Leader func() *ballastv1.LeaderHint
	Watch  *TokenWatch
	Clock  func() time.Time
}

// Bearer returns the owner of a token's secret. Its errors never contain the secret.
func (tc *TokenCheck) Bearer(secret string) (Bearer, error) {
	if !tc.Started() {
		return Bearer{}, outcome.Retryable("this member is not ready yet: ask another one")
	}
	if why := tc.Uninformed(); why != "" {
		return Bearer{}, outcome.WithLeader(
			outcome.Retryable("this member %s and cannot check whether the token is still valid: ask another one",
				why), tc.Leader,
		)
	}
	t, known := tc.Token(sha256.Sum256([]byte(secret)))
	used := tc.Watch.Recorder(&t, tc.Clock())
	switch ends := time.Unix(0, t.Expires); {
	case !known:
		return Bearer{}, errors.New("unknown token: it is mistyped, was revoked, or belongs to another cluster (ballast token list)")
	case t.Cluster != tc.Cluster:
		return Bearer{}, tokenError(t.Name, whyOff(t.Name, tc.Precautions()))
	case t.Replaced && !tc.Clock().Before(ends):
		return Bearer{Used: used}, tokenError(t.Name, fmt.Errorf("the token %s was renewed, and this old secret expired on %s: use the new one",
			t.Name, ends.UTC().Format(time.RFC3339)))
	case !tc.Clock().Before(ends):
		return Bearer{Used: used}, tokenError(t.Name, fmt.Errorf("the token %s expired on %s: get a new secret (ballast token renew)",
			t.Name, ends.UTC().Format(time.RFC3339)))
	}
	return Bearer{
		Cluster: t.Cluster, Role: tlsauth.Role(t.Role), Name: TokenName + t.Name, Session: IsSession(t),
		Ledgers: t.Limits(), Prefix: t.Prefix, RefundWithin: time.Duration(t.RefundWithin), Used: used,
	}, nil
}

// whyOff explains a token that a restore has switched off. A new secret would let its callers in,
// so an unfinished restore comes first.
func whyOff(name string, p roster.Precautions) error {
	switch {
	case p.MayBeCopy:
		return fmt.Errorf("the token %s is off, because this cluster was restored under another id. If it replaces the old cluster, "+
			"its restore is unfinished: an operator must run ballast cluster finish-restore. A split or a staging copy has its own steps", name)
	case p.Unfinished:
		return fmt.Errorf("the token %s is off, because this cluster was restored, and the restore is unfinished: "+
			"an operator must run ballast cluster finish-restore", name)
	}
	return fmt.Errorf("the token %s was created before this cluster was restored from a backup, and may have been revoked since: "+
		"an operator must replace its secret (ballast token renew %[1]s --overlap 0)", name)
}

// Describe returns the name of a secret's token, and whether its role may write. Neither ever
// changes, so it needs no leader. It does not check whether the token is still valid.
func (tc *TokenCheck) Describe(secret string) (name string, writes bool) {
	if !tc.Started() {
		return "", false
	}
	t, _ := tc.Token(sha256.Sum256([]byte(secret)))
	role := tlsauth.Role(t.Role)
	return t.Name, role == tlsauth.Writer || role == tlsauth.Operator
}

// tokenLag is how long it may take until this member knows a new token.
const tokenLag = 300 * time.Millisecond

// Check returns an error if a secret is certainly refused. If this member cannot tell, it lets
// the caller in, because the services check the secret for each call, if need be on another member.
func (tc *TokenCheck) Check(ctx context.Context, secret string) error {
	refusal := func() error {
		of, err := tc.Bearer(secret)
		of.NoteUse()
		if _, cannotTell := status.FromError(err); cannotTell {
			return nil
		}
		return err
	}
	if err := refusal(); err == nil || wait.For(ctx, tokenLag) != nil {
		return err
	}
	return refusal()
}
