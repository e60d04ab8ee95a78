package console

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// TestNoPageShowsAPartAsTheWhole runs the cases of whole.mjs.
func TestNoPageShowsAPartAsTheWhole(t *testing.T) {
	t.Parallel()
	g := given{Chromium: findBrowser(t), Whole: true}
	s := &shop{t: t, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast")}
	s.cluster = testcluster.Start(t, testcluster.Options{Members: 1, TLS: true, HTTP: true, Clock: supportsDay})
	var err error
	s.files, err = s.cluster.Issue(tlsauth.Operator, "ops")
	must(t, err)
	s.operator = s.dial()
	s.openWholeCases(t.Context())
	g.Links.First, _ = s.link("--role", "writer", "--user", "anna")
	s.browse(t, g)
}

func (s *shop) openWholeCases(ctx context.Context) {
	named := func(name string) client.OpOption { return client.WithLabels(map[string]string{"name": name}) }
	s.submit(ctx, client.NewCreateLedger("usd", "USD", 2), client.NewCreateAccount("1107", "usd", client.Limits{}, named("Ada Lovelace")))
	for _, account := range []string{"2201", "team", "whale"} {
		s.submit(ctx, client.NewCreateAccount(account, "usd", client.Limits{}), client.NewCredit(account, 100_00))
	}
	shared, old := client.WithReference("shared-run"), client.WithReference("old-job")
	s.submit(ctx,
		client.NewCredit("2201", 5_00, client.WithReference("1107")), client.NewCredit("2201", 6_00, client.WithReference("Lovelace")),
		client.NewCreateChildAccount("key-1", "team", named("Production")), client.NewCreateChildAccount("key-2", "team", named("Staging")),
		client.NewDebit("key-1", 10_00, shared), client.NewDebit("key-2", 7_00, shared),
		client.NewDebit("team", 3_00, old, client.ID("refunded")), client.NewDebit("2201", 4_00, old, client.ID("partly")),
		client.NewDebit("key-2", 2_00, client.WithReference("last-job")), client.NewCloseAccount("key-2"),
		client.NewDebit("whale", 100_00), client.NewCloseAccount("whale"),
		client.NewCreateGrant("1107", 9_00, client.GrantTerms{Free: true}), client.NewTransfer("1107", "2201", 4_00, client.WithSpendGrants()),
		client.NewCreateAccount("debtor", "usd", client.Limits{}), client.NewCreateGrant("debtor", 5_00, client.GrantTerms{Free: true}),
		client.NewDebit("debtor", 2_00, client.AsOpeningBalance()),
	)
	s.submit(ctx, client.NewRefundPart("refunded", 3_00), client.NewRefundPart("partly", 1_00))
}
