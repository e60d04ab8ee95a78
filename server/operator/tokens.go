package operator

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
	"uuid"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/tokensecret"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// TokenCommands are the replicated changes of tokens. *commit.Proposer implements them.
type TokenCommands interface {
	AddToken(ctx context.Context, t tokens.Token) error
	RenewToken(ctx context.Context, t tokens.Token, oldExpires int64) error
	ConfirmToken(ctx context.Context, name string, cluster [16]byte) error
	RemoveToken(ctx context.Context, name string) error
}

// TokenStore has the tokens. *fsm.FSM implements it.
type TokenStore interface {
	Tokens() []tokens.Token
	TokenSecrets() []tokens.Token
	TokenCount() int
	Token(hash [32]byte) (tokens.Token, bool)
	TokenNamed(name string) (tokens.Token, bool)
}

// Tokens is the token service. Like the operator service, it makes one change at a time.
type Tokens struct {
	ballastv1.UnimplementedTokenServiceServer
	ballastv1.UnimplementedTokenRenewalServiceServer
	// Ending, if set, returns the tokens that end soon: see access.TokenWatch.Ending.
	Ending func() map[string]int64

	operator *Service
	commands TokenCommands
	store    TokenStore
	cluster  uuid.UUID
}

// Tokens returns the token service of the cluster.
func (o *Service) Tokens(commands TokenCommands, store TokenStore, cluster uuid.UUID) *Tokens {
	return &Tokens{operator: o, commands: commands, store: store, cluster: cluster}
}

// longestToken is how long a token may be valid.
const longestToken = 10 * 366 * 24 * time.Hour

// maxTokenLedgers is how many ledgers a token may be limited to.
const maxTokenLedgers = 8

// CreateToken implements ballastv1.TokenServiceServer.
func (t *Tokens) CreateToken(ctx context.Context, r *ballastv1.CreateTokenRequest) (*ballastv1.CreateTokenResponse, error) {
	role, err := tlsauth.ParseRole(r.GetRole())
	if err != nil || role == tlsauth.Member || role == tlsauth.Archiver || role == tlsauth.Worker {
		return nil, outcome.Invalid("role: want reader, charger, writer or operator, found %q", outcome.Clip(r.GetRole()))
	}
	if err := tlsauth.CheckName(r.GetName()); err != nil {
		return nil, outcome.Invalid("name: %s", tokensecret.Redact(err.Error()))
	}
	if err := t.checkSecret(r.GetHash(), r.GetExpires()); err != nil {
		return nil, err
	}
	if len(r.GetLedgers()) > maxTokenLedgers || role == tlsauth.Operator && len(r.GetLedgers()) > 0 {
		return nil, outcome.Invalid("ledgers: want at most %d (none if the role is operator), found %d", maxTokenLedgers, len(r.GetLedgers()))
	}
	for _, ledger := range r.GetLedgers() {
		if ledger == "" || len(ledger) > 32 || strings.ContainsAny(ledger, " \t\n") {
			return nil, outcome.Invalid("ledgers: %q is not the name of a ledger", outcome.Clip(ledger))
		}
	}
	if err := checkRefundWithin(time.Duration(r.GetRefundWithin()), role); err != nil {
		return nil, err
	}
	made := tokens.Token{
		Name: r.GetName(), Role: uint8(role), Ledgers: strings.Join(r.GetLedgers(), " "), Hash: [32]byte(r.GetHash()), Cluster: t.cluster,
		Created: t.now().UnixNano(), Expires: r.GetExpires(),
		By: access.Caller(ctx), RefundWithin: r.GetRefundWithin(), Prefix: r.GetPrefix(),
	}
	if err := checkPrefix(made); err != nil {
		return nil, err
	}
	err = t.change(ctx, func(ctx context.Context) error {
		if err := t.operator.requireVersion("a charger's token", proposal.Version5); err != nil && role == tlsauth.Charger {
			return err
		}
		if err := t.operator.requireVersion("a limit on refunds", proposal.Version11); err != nil && made.RefundWithin != 0 {
			return err
		}
		if _, exists := t.store.TokenNamed(made.Name); exists {
			return outcome.NotDone(codes.AlreadyExists, "there already is a token "+made.Name+": revoke it first, or choose another name")
		}
		if err := t.admitPrefix(made); err != nil {
			return err
		}
		if limit := fsm.MaxTokens(t.operator.cfg.Store.ClusterVersion()); t.store.TokenCount() >= limit {
			return outcome.Precondition("the cluster has %d tokens, which is its limit: revoke one first (ballast token list)", limit)
		}
		return t.commands.AddToken(ctx, made)
	})
	if err != nil {
		return nil, err
	}
	made, _ = t.store.TokenNamed(made.Name)
	return &ballastv1.CreateTokenResponse{Token: t.proto(made)}, nil
}

// checkRefundWithin allows the limit only for a charger, because a writer could credit instead.
func checkRefundWithin(within time.Duration, role tlsauth.Role) error {
	switch {
	case within < 0:
		return outcome.Invalid("refund_within: want 0 or more, found %s", within)
	case within > 0 && role != tlsauth.Charger:
		return outcome.Invalid("refund_within: only the role charger can be limited to recent refunds, found the role %s", role)
	}
	return nil
}

// unknownToken does not repeat a secret that was given in place of a name.
func unknownToken(name string) error {
	return outcome.NotFound("there is no token %q", outcome.Clip(tokensecret.Redact(name)))
}

// now returns the time by which tokens are made and expire. Log time would give a token a wrong
// lifetime, because it may be that of a test clock.
func (t *Tokens) now() time.Time {
	if clock := t.operator.cfg.Clock; clock != nil {
		return clock.Median()
	}
	return time.Now()
}

func (t *Tokens) checkSecret(hash []byte, expires int64) error {
	ends, now := time.Unix(0, expires), t.now()
	switch {
	case len(hash) != len(tokens.Token{}.Hash):
		return outcome.Invalid("hash: want 32 bytes, found %d", len(hash))
	case !ends.After(now) || ends.After(now.Add(longestToken)):
		return outcome.Invalid("expires: want a time within 10 years, found %s", ends.UTC().Format(time.RFC3339))
	}
	return nil
}

// ConfirmToken implements ballastv1.TokenServiceServer.
func (t *Tokens) ConfirmToken(ctx context.Context, r *ballastv1.ConfirmTokenRequest) (*ballastv1.ConfirmTokenResponse, error) {
	err := t.change(ctx, func(ctx context.Context) error {
		if _, exists := t.store.TokenNamed(r.GetName()); !exists {
			return unknownToken(r.GetName())
		}
		return t.commands.ConfirmToken(ctx, r.GetName(), t.cluster)
	})
	if err != nil {
		return nil, err
	}
	found, _ := t.store.TokenNamed(r.GetName())
	return &ballastv1.ConfirmTokenResponse{Token: t.proto(found)}, nil
}

// ListTokens implements ballastv1.TokenServiceServer.
func (t *Tokens) ListTokens(ctx context.Context, r *ballastv1.ListTokensRequest) (*ballastv1.ListTokensResponse, error) {
	answer := &ballastv1.ListTokensResponse{}
	if err := t.operator.readHere(ctx); err != nil {
		return nil, err
	}
	if len(r.GetHash()) > 0 {
		return t.listByHash(r.GetHash())
	}
	var ending map[string]int64
	if t.Ending != nil {
		ending = t.Ending()
	}
	all := t.store.TokenSecrets()
	old := t.oldSecrets(all)
	for _, found := range all {
		if found.Replaced {
			continue
		}
		token := t.proto(found)
		token.EndsSoon = ending[found.Name]
		token.Secrets = append([]*ballastv1.TokenSecret{t.secretProto(found)}, old[found.Name]...)
		answer.Tokens = append(answer.Tokens, token)
	}
	slices.SortFunc(answer.Tokens, func(a, b *ballastv1.Token) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return answer, nil
}

// listByHash lists the token that has a secret, if there is one.
func (t *Tokens) listByHash(hash []byte) (*ballastv1.ListTokensResponse, error) {
	if len(hash) != len(tokens.Token{}.Hash) {
		return nil, outcome.Invalid("hash: want 32 bytes, found %d", len(hash))
	}
	secret, isKnown := t.store.Token([32]byte(hash))
	token, exists := t.store.TokenNamed(secret.Name)
	if !isKnown || !exists {
		return &ballastv1.ListTokensResponse{}, nil
	}
	return &ballastv1.ListTokensResponse{Tokens: []*ballastv1.Token{t.proto(token)}, Secret: t.secretProto(secret)}, nil
}

// oldSecrets returns the replaced secrets that have not expired, by their token's name, newest
// first.
func (t *Tokens) oldSecrets(all []tokens.Token) map[string][]*ballastv1.TokenSecret {
	old, now := map[string][]*ballastv1.TokenSecret{}, t.now().UnixNano()
	newestFirst := func(a, b tokens.Token) int { return cmp.Compare(b.Created, a.Created) }
	for _, secret := range slices.SortedFunc(slices.Values(all), newestFirst) {
		if secret.Replaced && secret.Expires > now {
			old[secret.Name] = append(old[secret.Name], t.secretProto(secret))
		}
	}
	return old
}

// change changes tokens on the leader.
func (t *Tokens) change(ctx context.Context, do func(context.Context) error) error {
	c, failure := t.operator.change(ctx)
	if failure != nil {
		return failure
	}
	defer c.end()
	if err := t.operator.requireVersion("a token", proposal.TokensVersion); err != nil {
		return err
	}
	if err := t.checkCaller(ctx); err != nil {
		return err
	}
	if err := do(c.ctx); err != nil {
		return outcome.WithLeader(err, t.operator.leader)
	}
	return nil
}

// checkCaller refuses a token that was revoked while its call waited. That call could otherwise
// make a token that the revocation has not named.
func (t *Tokens) checkCaller(ctx context.Context) error {
	caller, _ := tlsauth.FromContext(ctx) // without TLS it has no name
	name, hasToken := strings.CutPrefix(caller.Name, access.TokenName)
	if _, exists := t.store.TokenNamed(name); hasToken && !exists {
		return outcome.NotDone(codes.Unauthenticated, "the token "+name+" was revoked")
	}
	return nil
}

func (t *Tokens) secretProto(s tokens.Token) *ballastv1.TokenSecret {
	return &ballastv1.TokenSecret{Created: s.Created, Expires: s.Expires, By: s.By, Unconfirmed: s.Cluster != t.cluster}
}

func (t *Tokens) proto(found tokens.Token) *ballastv1.Token {
	return &ballastv1.Token{
		Name: found.Name, Role: tlsauth.Role(found.Role).String(), Ledgers: found.Limits(), Created: found.Created, Expires: found.Expires,
		By: found.By, Unconfirmed: found.Cluster != t.cluster, RefundWithin: found.RefundWithin, Prefix: found.Prefix,
	}
}
