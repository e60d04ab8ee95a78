package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"os"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/ballastdb/ballast/internal/tokensecret"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Token is the secret of a token. It is sent with every call, over TLS only.
type Token string

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (t Token) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(t)}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials.
func (Token) RequireTransportSecurity() bool { return true }

// String hides the secret from logs.
func (Token) String() string { return "token" }

// WithToken secures the connections for a caller that has a token instead of a certificate. ca is
// the PEM file with the CA certificate that signed the members' certificates.
func WithToken(ca string, token Token) Option {
	return func(c *config) {
		authority, err := os.ReadFile(ca)
		roots := x509.NewCertPool()
		if err == nil && !roots.AppendCertsFromPEM(authority) {
			err = fmt.Errorf("%s contains no certificate", ca)
		}
		if err != nil {
			c.err = fmt.Errorf("%w: %w", ErrInvalid, err)
			return
		}
		WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}))(c)
		c.caller = token
	}
}

// TokenTerms describe a new token.
type TokenTerms struct {
	// Name identifies the token for people and in logs.
	Name string
	// Role is reader, charger, writer or operator.
	Role string
	// Ledgers restrict the token, at most 8. If there are none, it is valid for all ledgers.
	Ledgers []string
	// Prefix, such as "acme/", is what every id and account of the token must begin with. UUIDs,
	// and ids that Ballast derives, are exempt. It needs Ledgers.
	Prefix string
	// Expires is when the token expires.
	Expires time.Time
	// RefundWithin limits a charger to refunds of charges that are at most this old. Older ones are
	// refused with ErrRefundTooLate. Zero: no limit.
	RefundWithin time.Duration
}

// CreateToken makes a token. The secret is made here, and the cluster does not keep it: store it
// safely.
func (o *Operator) CreateToken(ctx context.Context, terms TokenTerms) (Token, *ballastv1.Token, error) {
	if err := checkTokenName(terms.Name); err != nil {
		return "", nil, err
	}
	secret, hash := newSecret()
	var answer *ballastv1.CreateTokenResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewTokenServiceClient(l.conn).CreateToken(ctx, &ballastv1.CreateTokenRequest{
			Name: terms.Name, Role: terms.Role, Ledgers: terms.Ledgers, Expires: terms.Expires.UnixNano(), Hash: hash[:],
			RefundWithin: int64(terms.RefundWithin), Prefix: terms.Prefix,
		})
		return err
	})
	if err != nil {
		return "", nil, err
	}
	return secret, answer.GetToken(), nil
}

// checkTokenName keeps a secret from being sent as a name, which a log could show.
func checkTokenName(name string) error {
	if tokensecret.Contains(name) {
		return invalidf("name", "want a token's name, found a secret, which was not sent")
	}
	return nil
}

func newSecret() (Token, [sha256.Size]byte) {
	random := make([]byte, 32)
	_, _ = rand.Read(random) // never fails
	secret := Token(tokensecret.Prefix + base64.RawURLEncoding.EncodeToString(random))
	return secret, sha256.Sum256([]byte(secret))
}

// TokenRenewal describes a new secret for a token.
type TokenRenewal struct {
	// Name is the token's name.
	Name string
	// Expires is when the new secret expires.
	Expires time.Time
	// OldExpires is when the old secrets expire at the latest. Zero: when they would have anyway.
	OldExpires time.Time
}

// tokenSpread is how long a follower may refuse a secret that the leader already has.
const tokenSpread = time.Second

// RenewToken gives a token a new secret, and then waits a second so that all members accept it. The
// old secrets stay valid until they expire.
func (o *Operator) RenewToken(ctx context.Context, terms TokenRenewal) (Token, *ballastv1.Token, error) {
	if err := checkTokenName(terms.Name); err != nil {
		return "", nil, err
	}
	secret, hash := newSecret()
	request := &ballastv1.RenewTokenRequest{Name: terms.Name, Expires: terms.Expires.UnixNano(), Hash: hash[:]}
	if !terms.OldExpires.IsZero() {
		request.OldExpires = terms.OldExpires.UnixNano()
	}
	var answer *ballastv1.RenewTokenResponse
	err := o.c.repeat(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewTokenRenewalServiceClient(l.conn).RenewToken(ctx, request)
		return err
	})
	if err != nil {
		return "", nil, err
	}
	_ = wait.For(ctx, tokenSpread) // the secret must not be lost if ctx ends
	return secret, answer.GetToken(), nil
}

// ConfirmToken makes a token valid again after the cluster was restored from a backup.
func (o *Operator) ConfirmToken(ctx context.Context, name string) error {
	if err := checkTokenName(name); err != nil {
		return err
	}
	return o.c.repeat(ctx, func(ctx context.Context, l *link) error {
		_, err := ballastv1.NewTokenServiceClient(l.conn).ConfirmToken(ctx, &ballastv1.ConfirmTokenRequest{Name: name})
		return err
	})
}

// RevokeToken removes a token. Members refuse it within a second.
func (o *Operator) RevokeToken(ctx context.Context, name string) error {
	_, err := o.RevokeByName(ctx, name)
	return err
}

// RevokeByName is RevokeToken with its answer, which names the tokens that the revoked one has
// made. These stay valid.
func (o *Operator) RevokeByName(ctx context.Context, name string) (*ballastv1.RevokeTokenResponse, error) {
	if err := checkTokenName(name); err != nil {
		return nil, err
	}
	return o.revoke(ctx, &ballastv1.RevokeTokenRequest{Name: name})
}

// RevokeBySecret removes the token that has a secret, with all its other secrets. It sends only a
// hash.
func (o *Operator) RevokeBySecret(ctx context.Context, secret Token) (*ballastv1.RevokeTokenResponse, error) {
	hash := sha256.Sum256([]byte(secret))
	return o.revoke(ctx, &ballastv1.RevokeTokenRequest{Hash: hash[:]})
}

func (o *Operator) revoke(ctx context.Context, r *ballastv1.RevokeTokenRequest) (answer *ballastv1.RevokeTokenResponse, err error) {
	err = o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewTokenServiceClient(l.conn).RevokeToken(ctx, r)
		return err
	})
	return answer, err
}

// Tokens lists all tokens in order of name.
func (o *Operator) Tokens(ctx context.Context) ([]*ballastv1.Token, error) {
	answer, err := o.listTokens(ctx, &ballastv1.ListTokensRequest{})
	return answer.GetTokens(), err
}

// TokenBySecret returns the token that has a secret, and describes that secret, which may be an old
// or expired one. Both are nil if the cluster does not know the secret. It sends only a hash.
func (o *Operator) TokenBySecret(ctx context.Context, secret Token) (*ballastv1.Token, *ballastv1.TokenSecret, error) {
	hash := sha256.Sum256([]byte(secret))
	answer, err := o.listTokens(ctx, &ballastv1.ListTokensRequest{Hash: hash[:]})
	if err != nil || len(answer.GetTokens()) == 0 {
		return nil, nil, err
	}
	return answer.GetTokens()[0], answer.GetSecret(), nil
}

func (o *Operator) listTokens(ctx context.Context, r *ballastv1.ListTokensRequest) (answer *ballastv1.ListTokensResponse, err error) {
	err = o.c.repeat(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewTokenServiceClient(l.conn).ListTokens(ctx, r)
		return err
	})
	return answer, err
}
