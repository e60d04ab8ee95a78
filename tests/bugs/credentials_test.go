package bugs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

func (b *bank) writer(name string) *client.Client {
	b.t.Helper()
	files, err := b.cluster.Issue(tlsauth.Writer, name)
	must(b.t, err)
	return fixture.Connect(b.t, b.cluster, client.WithTLS(files.CA, files.Certificate, files.Key))
}

func TestAPanicInAHandshakeFailsOneConnection(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, TLS: true})
	c := b.writer("bug-handshake")
	ctx, giveUp := context.WithCancel(b.ctx)
	defer giveUp()
	ended := make(chan error, 1)
	go func() {
		_, err := c.Credit(ctx, "ann", 100)
		ended <- err
	}()
	b.awaitFinding(b.cluster.Member(1), "a TLS handshake")
	giveUp()
	if <-ended == nil {
		t.Error("the caller was let in")
	}
	b.credit("ann", 1)
	b.wantBalance("ann", 1)
}

// net/http survives such a panic by itself, but reports it to nobody.
func TestAPanicInAHandshakeForMetricsIsReported(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, TLS: true})
	files, err := b.cluster.Issue(tlsauth.Reader, "bug-handshake")
	must(t, err)
	certificate, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	must(t, err)
	authority, err := os.ReadFile(files.CA)
	must(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool(), NextProtos: []string{"http/1.1"}}
	config.RootCAs.AppendCertsFromPEM(authority)
	request, err := http.NewRequestWithContext(b.ctx, http.MethodGet, "https://"+b.cluster.Member(1).OperatorAddress+"/metrics", nil)
	must(t, err)
	if answer, err := (&http.Transport{TLSClientConfig: config}).RoundTrip(request); err == nil {
		answer.Body.Close()
		t.Fatal("the caller was answered:", answer.Status)
	}
	b.awaitFinding(b.cluster.Member(1), "a TLS handshake")
}

func TestAPanicInTheCheckOfACallRefusesThatCall(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, TLS: true})
	_, err := b.writer("bug-rule").Credit(b.ctx, "ann", 100)
	if _, notDone := errors.AsType[*client.NotDoneError](err); !notDone || !errors.Is(err, client.ErrPanic) {
		t.Errorf("the call with the bug: %v", err)
	}
	b.awaitFinding(b.cluster.Member(1), "checking a caller")
	b.credit("ann", 1)
	b.wantBalance("ann", 1)
}

// The member checks the tokens of open streams again and again.
func TestAPanicInTheCheckOfATokenEndsItsStreams(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, TLS: true})
	ca, tomorrow := b.cluster.Member(1).TLS.CA, time.Now().Add(24*time.Hour)
	old, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: "bug-renewed", Role: "writer", Expires: tomorrow})
	must(t, err)
	c := fixture.Connect(t, b.cluster, client.WithToken(ca, old))
	_, err = c.Credit(b.ctx, "ann", 1)
	must(t, err)

	renewed, _, err := b.client.Operator().RenewToken(b.ctx, client.TokenRenewal{Name: "bug-renewed", Expires: tomorrow})
	must(t, err)
	b.awaitFinding(b.cluster.Member(1), "checking a token")
	must(t, testcluster.Until(b.ctx, "the old secret is refused", func(ctx context.Context) error {
		if _, err := c.Debit(ctx, "ann", 100); !errors.Is(err, client.ErrPanic) {
			return fmt.Errorf("a debit above the balance: %w", err)
		}
		return nil
	}))
	_, err = fixture.Connect(t, b.cluster, client.WithToken(ca, renewed)).Credit(b.ctx, "ann", 10)
	must(t, err)
	b.wantBalance("ann", 11)
}

func TestAPanicInTheCheckOfATokensLedgersSparesItsStream(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, TLS: true})
	m := b.cluster.Member(1)
	terms := client.TokenTerms{Name: "shop", Role: "writer", Ledgers: []string{"usd"}, Expires: time.Now().Add(time.Hour)}
	token, _, err := b.client.Operator().CreateToken(b.ctx, terms)
	must(t, err)
	c := fixture.Connect(t, b.cluster, client.WithToken(m.TLS.CA, token))
	short, cancel := context.WithTimeout(b.ctx, 20*time.Second)
	defer cancel()
	if _, err := c.Credit(short, "ann", 100, client.WithReference("bug-ledger")); !errors.Is(err, client.ErrPanic) || short.Err() != nil {
		t.Errorf("the call with the bug must fail before its deadline: %v", err)
	}
	b.awaitFinding(m, "checking a token's ledgers")
	_, err = c.Credit(b.ctx, "ann", 1)
	must(t, err)
	b.wantBalance("ann", 1)
}
