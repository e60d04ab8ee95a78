package login

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
	"golang.org/x/oauth2"

	"github.com/ballastdb/ballast/internal/callername"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const back, secret = "https://console.example.com/console/callback", "of this browser"

// provider gives answers that a real one would not. tests/console has a real one.
type provider struct {
	*httptest.Server
	signer   *ecdsa.PrivateKey
	id, info claims
	scopes   []string   // that it offers
	asked    url.Values // the query of the page to which the browser was sent
	down     atomic.Bool
	opened   []string // sessions
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func newProvider(t *testing.T) (*provider, Config) {
	t.Helper()
	p := &provider{signer: newKey(t)}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: p.signer.Public(), KeyID: "1", Algorithm: oidc.ES256}}}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case p.down.Load():
			http.Error(w, "db-7.internal is down", http.StatusBadGateway)
		case r.URL.Path == "/keys":
			keys.ServeHTTP(w, r)
		default:
			_ = json.NewEncoder(w).Encode(p.answer(r))
		}
	}))
	t.Cleanup(p.Close)
	trusted := x509.NewCertPool()
	trusted.AddCert(p.Certificate())
	return p, Config{
		Issuer: p.URL, ClientID: "ballast", Authorities: trusted, NameClaim: "email", GroupsClaim: "groups",
		ReaderGroups: []string{"finance"}, WriterGroups: []string{"support"},
	}
}

func (p *provider) answer(r *http.Request) claims {
	switch r.URL.Path {
	case "/token":
		if oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != p.asked.Get("code_challenge") {
			return claims{"error": "invalid_grant"}
		}
		id := claims{
			"iss": p.URL, "aud": "ballast", "sub": "7", "exp": time.Now().Add(time.Hour).Unix(), "nonce": p.asked.Get("nonce"),
			"email": "Anna@example.com", "groups": []string{"staff", "finance"},
		}
		maps.Copy(id, p.id)
		maps.DeleteFunc(id, func(_ string, value any) bool { return value == nil })
		text, _ := json.Marshal(id)
		return claims{"access_token": "a", "token_type": "Bearer", "id_token": oidctest.SignIDToken(p.signer, "1", oidc.ES256, string(text))}
	case "/info":
		info := claims{"sub": "7"}
		maps.Copy(info, p.info)
		return info
	}
	return claims{
		"issuer": p.URL, "authorization_endpoint": p.URL + "/page", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
		"userinfo_endpoint": p.URL + "/info", "id_token_signing_alg_values_supported": []string{oidc.ES256}, "scopes_supported": p.scopes,
	}
}

func (p *provider) Open(_ context.Context, _, user string, writes bool) error {
	p.opened = append(p.opened, fmt.Sprint(user, " writes: ", writes))
	return nil
}

// begin returns the query with which the browser comes back.
func (p *provider) begin(t *testing.T, l *Login) url.Values {
	t.Helper()
	page, err := l.Begin(t.Context(), back, secret)
	if err != nil {
		t.Fatal(err)
	}
	return p.visit(t, page)
}

func (p *provider) visit(t *testing.T, page string) url.Values {
	t.Helper()
	var err error
	_, query, _ := strings.Cut(page, "?")
	if p.asked, err = url.ParseQuery(query); err != nil {
		t.Fatal(err)
	}
	return url.Values{"state": {p.asked.Get("state")}, "code": {"c"}}
}

func TestWhoGetsASession(t *testing.T) {
	const reader, writer, failed = "anna@example.com writes: false", "anna@example.com writes: true", "no valid answer"
	for name, c := range map[string]struct {
		id, info claims
		want     string // the session, or a part of the error
	}{
		"a reader":                 {want: reader},
		"in both groups":           {id: claims{"groups": []string{"finance", "support"}}, want: writer},
		"one group without a list": {id: claims{"groups": "support"}, want: writer},
		"a similar group":          {id: claims{"groups": []any{"Support", "support-old", 7}}, want: "is not in a group"},
		"no groups":                {id: claims{"groups": nil}, want: "oidc_groups_claim"},
		"no name":                  {id: claims{"email": nil}, want: "oidc_name_claim"},
		"an unverified address":    {id: claims{"email_verified": false}, want: "not verified"},
		"unverified in the info":   {info: claims{"email_verified": false}, want: "not verified"},
		"unverified as text":       {id: claims{"groups": nil, "email_verified": true}, info: claims{"email_verified": "false"}, want: "not verified"},
		"groups in the info":       {id: claims{"groups": nil}, info: claims{"groups": []string{"support"}, "email": "b@example.com"}, want: writer},
		"the info of another":      {id: claims{"groups": nil}, info: claims{"groups": []string{"support"}, "sub": "8"}, want: failed},
		"for another client":       {id: claims{"aud": "wiki"}, want: failed},
		"of another issuer":        {id: claims{"iss": "https://example.org"}, want: failed},
		"of another sign-in":       {id: claims{"nonce": "old"}, want: failed},
		"expired":                  {id: claims{"exp": time.Now().Add(-time.Hour).Unix()}, want: failed},
		"signed with another key":  {want: failed},
	} {
		t.Run(name, func(t *testing.T) {
			p, cfg := newProvider(t)
			p.id, p.info = c.id, c.info
			if name == "signed with another key" {
				p.signer = newKey(t)
			}
			answer := p.begin(t, New(cfg, p, hclog.NewNullLogger()))
			anotherMember := New(cfg, p, hclog.NewNullLogger())
			_, err := anotherMember.Finish(t.Context(), back, secret, answer)
			if got := fmt.Sprint(p.opened, err); !strings.Contains(got, c.want) || (err == nil) != (len(p.opened) == 1) {
				t.Errorf("sessions and error: %s, want %s", got, c.want)
			}
		})
	}
}

// Otherwise a link could sign a browser in as someone else.
func TestOnlyTheBrowserThatBeganFinishes(t *testing.T) {
	p, cfg := newProvider(t)
	l := New(cfg, p, hclog.NewNullLogger())
	answer := p.begin(t, l)
	for other, state := range map[string]string{"of another browser": answer.Get("state"), "": derive("state", ""), secret: ""} {
		_, err := l.Finish(t.Context(), back, other, url.Values{"state": {state}, "code": {"c"}})
		if refused := callername.SignInError(""); !errors.As(err, &refused) || p.opened != nil {
			t.Errorf("with the secret %q: %v, sessions %v", other, err, p.opened)
		}
	}
}

func TestProviderThatIsDownOrNotTrusted(t *testing.T) {
	p, cfg := newProvider(t)
	var log strings.Builder
	logger := hclog.New(&hclog.LoggerOptions{Output: &log})
	l := New(cfg, p, logger)
	p.down.Store(true)
	_, err := l.Begin(t.Context(), back, secret)
	if err == nil || strings.Contains(err.Error(), "db-7") || !strings.Contains(log.String(), "db-7") {
		t.Errorf("the browser gets %v, and the log has %s", err, log.String())
	}
	p.down.Store(false)
	if p.begin(t, l); p.asked.Get("scope") != "openid email profile" {
		t.Errorf("a provider without the scope groups is asked for %q", p.asked.Get("scope"))
	}
	cfg.Authorities = x509.NewCertPool()
	if _, err := New(cfg, p, logger).Begin(t.Context(), back, secret); err == nil {
		t.Error("a provider with an unknown certificate is trusted")
	}
	if !strings.Contains(log.String(), "oidc_ca") {
		t.Errorf("the log does not say how to trust the provider: %s", log.String())
	}
}
