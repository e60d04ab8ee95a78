package sdk

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// shop is a cluster that a test can take down as a whole, and its operator.
type shop struct {
	cluster  *testcluster.Cluster
	operator *client.Client
	// env leads a program to the cluster. With TLS it has a charger's token.
	env []string
}

func openShop(t *testing.T, options testcluster.Options) *shop {
	return openShopAt(t, options, newestVersion)
}

// Cluster versions.
const (
	newestVersion = 0
	beforeRaise   = 13
)

func openShopAt(t *testing.T, options testcluster.Options, version uint32) *shop {
	options.HTTP = true
	if version != newestVersion {
		options.Env = append(options.Env, fmt.Sprint(faults.EnvVersion, "=", version))
	}
	s := &shop{cluster: testcluster.Start(t, options)}
	scheme, connect := "http://", []client.Option{client.WithTimeout(patience)}
	if options.TLS {
		files, err := s.cluster.Issue(tlsauth.Operator, "operator")
		must(t, err)
		scheme, connect = "https://", append(connect, client.WithTLS(files.CA, files.Certificate, files.Key))
	}
	var urls []string
	for _, m := range s.cluster.Members {
		urls = append(urls, scheme+m.HTTPAddress)
	}
	s.env = []string{"BALLAST_URL=" + strings.Join(urls, ","), "BALLAST_ENDPOINTS=" + strings.Join(s.cluster.Endpoints(), ",")}
	var err error
	s.operator, err = client.New(s.cluster.Endpoints(), connect...)
	must(t, err)
	t.Cleanup(func() { must(t, s.operator.Close()) })
	s.raise(t, version)
	_, err = s.operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	if options.TLS {
		terms := client.TokenTerms{Name: "shop", Role: "charger", Expires: time.Now().Add(time.Hour)}
		token, _, err := s.operator.Operator().CreateToken(t.Context(), terms)
		must(t, err)
		ca := s.cluster.Member(1).TLS.CA
		s.env = append(s.env, "BALLAST_TOKEN="+string(token), "BALLAST_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca)
	}
	return s
}

func (s *shop) raise(t *testing.T, version uint32) {
	must(t, until(t, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := s.operator.Operator().RaiseClusterVersion(ctx, version)
		return err
	}))
}

func (s *shop) open(t *testing.T, account, ledger string, balance, debtLimit int64) {
	_, err := s.operator.CreateAccount(t.Context(), account, ledger, client.Limits{}, client.WithDebtLimit(debtLimit))
	must(t, err)
	_, err = s.operator.Credit(t.Context(), account, balance)
	must(t, err)
}

func (s *shop) killAll(t *testing.T) {
	for _, m := range s.cluster.Members {
		must(t, m.Kill())
	}
}

// awaitBalance waits until the account has this balance, and nothing is held.
func (s *shop) awaitBalance(t *testing.T, account, posted string) {
	t.Helper()
	must(t, until(t, "the balance is "+posted, func(ctx context.Context) error {
		found, err := s.operator.Account(ctx, account)
		if err == nil && (amount.Format(found.GetPosted(), found.GetScale()) != posted || found.GetHeld() != 0) {
			return fmt.Errorf("%d are posted, and %d held", found.GetPosted(), found.GetHeld())
		}
		return err
	}))
}

// awaitEmptyQueue waits until the driver has no pending charge.
func (d *driver) awaitEmptyQueue(t *testing.T) {
	t.Helper()
	must(t, until(t, "no charge is pending", func(context.Context) error {
		a := d.do(call{Call: "stats"})
		if a.Queued > 0 {
			return fmt.Errorf("%d are", a.Queued)
		}
		return a.is(done)
	}))
}
