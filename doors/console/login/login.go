// Package login signs staff in to the console with the company's login, by OpenID Connect: the flow
// with an authorization code and PKCE. A person's groups decide the role, and the session is a
// token like any other.
//
// A member keeps nothing between the two steps of a sign-in. The browser keeps one secret, from
// which the state, the nonce and the code verifier follow. So any member can finish a sign-in, and
// strangers who begin many use up nothing.
package login

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/hashicorp/go-hclog"
	"golang.org/x/oauth2"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/tokensecret"
)

// providerTime limits one request to the provider.
const providerTime = 10 * time.Second

// The state tells the tries of a sign-in apart. Keycloak offers the scopes of all its clients, and
// refuses those of another one. So a second try leaves out the scope groups.
const (
	firstTry      = "state"
	withoutGroups = "state without groups"
)

// Config has the keys oidc_* of a member's configuration. config.Login describes the fields.
type Config struct {
	Issuer                     string
	ClientID                   string
	Secret                     func() (string, error)
	Authorities                *x509.CertPool
	Scopes                     []string
	NameClaim, GroupsClaim     string
	ReaderGroups, WriterGroups []string
}

// Sessions makes the tokens of sessions.
type Sessions interface {
	Open(ctx context.Context, secret, user string, writes bool) error
}

// Login implements console.Login. Its errors are meant for the browser, so what the provider has
// said about this member goes only into the log.
type Login struct {
	Sessions
	// Now decides whether an ID token has expired. Set it before the first sign-in. nil: time.Now.
	Now func() time.Time

	cfg    Config
	logger hclog.Logger
	client *http.Client
	// provider is set by the first sign-in that reaches it. So a member starts while it is down.
	provider atomic.Pointer[oidc.Provider]
}

// New returns a login. It sends nothing yet.
func New(cfg Config, sessions Sessions, logger hclog.Logger) *Login {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: cfg.Authorities, MinVersion: tls.VersionTLS12},
	}
	return &Login{Sessions: sessions, cfg: cfg, logger: logger, client: &http.Client{Transport: transport, Timeout: providerTime}}
}

// Begin returns the provider's page for a browser that keeps this secret. The provider sends the
// browser back to the address back.
func (l *Login) Begin(ctx context.Context, back, secret string) (string, error) {
	return l.page(ctx, back, secret, firstTry)
}

func (l *Login) page(ctx context.Context, back, secret, try string) (string, error) {
	_, flow, err := l.flow(ctx, back)
	if err != nil {
		return "", l.failed(err)
	}
	if try == withoutGroups {
		flow.Scopes = slices.DeleteFunc(flow.Scopes, func(scope string) bool { return scope == "groups" })
	}
	return flow.AuthCodeURL(derive(try, secret),
		oidc.Nonce(derive("nonce", secret)), oauth2.S256ChallengeOption(derive("verifier", secret))), nil
}

// Finish verifies the query with which the browser came back, and returns the token of a new
// session. If the person may not sign in, the error is a callername.SignInError.
func (l *Login) Finish(ctx context.Context, back, secret string, answer url.Values) (string, error) {
	isFirst := answer.Get("state") == derive(firstTry, secret)
	switch {
	case secret == "" || !isFirst && answer.Get("state") != derive(withoutGroups, secret):
		return "", callername.SignInError("This sign-in has ended, or it was started in another tab or browser.")
	case answer.Get("error") == "invalid_scope" && isFirst && l.cfg.Scopes == nil:
		page, err := l.page(ctx, back, secret, withoutGroups)
		if err != nil {
			return "", err
		}
		return "", callername.SignInAgainError{Page: page}
	case answer.Has("error"):
		return "", callername.SignInError(fmt.Sprintf("Your company's login answered: %.60s. %.200s",
			answer.Get("error"), answer.Get("error_description")))
	}
	said, err := l.exchange(ctx, back, secret, answer.Get("code"))
	if err != nil {
		return "", l.failed(err)
	}
	user, writes, err := said.person(l.cfg)
	if err != nil {
		l.logger.Warn("a sign-in was refused", "subject", said["sub"], "user", user, "groups", said.groups(l.cfg), "reason", err)
		return "", err
	}
	token := tokensecret.Prefix + rand.Text() + rand.Text()
	return token, l.Open(ctx, token, user, writes)
}

// exchange redeems a code, and returns the verified claims.
func (l *Login) exchange(ctx context.Context, back, secret, code string) (claims, error) {
	ctx = oidc.ClientContext(ctx, l.client)
	provider, flow, err := l.flow(ctx, back)
	if err != nil {
		return nil, err
	}
	granted, err := flow.Exchange(ctx, code, oauth2.VerifierOption(derive("verifier", secret)))
	if err != nil {
		return nil, fmt.Errorf("redeem the code: %w", err)
	}
	raw, _ := granted.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: l.cfg.ClientID, Now: l.Now}).Verify(ctx, raw)
	if err != nil {
		return nil, fmt.Errorf("verify the ID token: %w", err)
	}
	if id.Nonce != derive("nonce", secret) {
		return nil, errors.New("the ID token belongs to another sign-in")
	}
	said := claims{}
	if err := id.Claims(&said); err != nil || said.complete(l.cfg) || provider.UserInfoEndpoint() == "" {
		return said, err
	}
	// Many providers keep the ID token small.
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(granted))
	if err != nil {
		return nil, fmt.Errorf("the ID token lacks the name, the groups or email_verified, and the request for the user's info failed: %w", err)
	}
	if info.Subject != id.Subject {
		return nil, errors.New("the user's info is about a different person than the ID token")
	}
	more := claims{}
	err = info.Claims(&more)
	said.add(more)
	return said, err
}

// flow returns the provider, and how to talk to it.
func (l *Login) flow(ctx context.Context, back string) (*oidc.Provider, *oauth2.Config, error) {
	provider := l.provider.Load()
	if provider == nil {
		var err error
		if provider, err = oidc.NewProvider(oidc.ClientContext(ctx, l.client), l.cfg.Issuer); err != nil {
			return nil, nil, fmt.Errorf("discover oidc_issuer: %w", err)
		}
		l.provider.Store(provider)
	}
	flow := &oauth2.Config{ClientID: l.cfg.ClientID, Endpoint: provider.Endpoint(), RedirectURL: back, Scopes: l.scopes(provider)}
	if l.cfg.Secret == nil {
		flow.Endpoint.AuthStyle = oauth2.AuthStyleInParams
		return provider, flow, nil
	}
	var err error
	if flow.ClientSecret, err = l.cfg.Secret(); err != nil {
		return nil, nil, fmt.Errorf("cannot read oidc_client_secret_file: %w", err)
	}
	return provider, flow, nil
}

// scopes returns the scopes to ask for. Some providers tell groups only with the scope groups, and
// others refuse that scope.
func (l *Login) scopes(provider *oidc.Provider) []string {
	if l.cfg.Scopes != nil {
		return slices.Compact(slices.Sorted(slices.Values(append([]string{oidc.ScopeOpenID}, l.cfg.Scopes...))))
	}
	scopes := []string{oidc.ScopeOpenID, "email", "profile"}
	var offered struct {
		Scopes []string `json:"scopes_supported"`
	}
	if provider.Claims(&offered) == nil && slices.Contains(offered.Scopes, "groups") {
		scopes = append(scopes, "groups")
	}
	return scopes
}

func (l *Login) failed(err error) error {
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		err = fmt.Errorf("the provider's certificate is not trusted. Set oidc_ca to a file with its CA certificate: %w", err)
	}
	l.logger.Warn("a sign-in failed", "issuer", l.cfg.Issuer, "error", fmt.Sprintf("%.500s", err))
	return errors.New("this member got no valid answer from your company's login provider; the member's log has the reason")
}

// derive returns the value for one purpose. It tells nothing about the secret or the other values.
func derive(purpose, secret string) string {
	sum := sha256.Sum256([]byte(purpose + "\x00" + secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
