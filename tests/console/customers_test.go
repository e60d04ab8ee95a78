package console

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// hostileNames are values of labels that could run, or break the page around them.
var hostileNames = []string{
	`"><script>alert(1)</script>`, `=HYPERLINK("http://localhost","x")`, strings.Repeat("W", 200), "\u2069\u202Egpj.exe 00.001",
	"شركة النور للتجارة 24", "Z" + strings.Repeat("\u0357\u0316", 45) + "algo", "\u200B", "a&status=closed#b+c %41 ",
}

// TestCustomersInABrowser looks at the lists of 300 customers with labels, and then at the cases of
// support.mjs.
func TestCustomersInABrowser(t *testing.T) {
	t.Parallel()
	g := given{Chromium: findBrowser(t), Names: hostileNames}
	s := &shop{t: t, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast")}
	s.cluster = testcluster.Start(t, testcluster.Options{Members: 1, TLS: true, HTTP: true, Clock: supportsDay})
	var err error
	s.files, err = s.cluster.Issue(tlsauth.Operator, "ops")
	must(t, err)
	s.operator = s.dial()
	s.openCustomers(t.Context())
	g.Links.First, _ = s.link("--role", "writer", "--user", "anna")
	limited, _, err := s.operator.Operator().CreateToken(t.Context(), client.TokenTerms{
		Name: "europe", Role: "reader", Ledgers: []string{"eur", "gbp"}, Expires: time.Now().Add(day),
	})
	must(t, err)
	g.Limited = string(limited)
	s.browse(t, g)

	audit, err := s.operator.Operator().Audit(t.Context(), s.cluster.Endpoints()[0], 1000)
	must(t, err)
	log, err := os.ReadFile(s.cluster.Member(1).LogPath())
	must(t, err)
	for name, text := range map[string]string{"audit log": fmt.Sprint(audit), "log": string(log)} {
		if !strings.Contains(text, "europe") || strings.Contains(strings.ToLower(text), "fernhill") {
			t.Errorf("the %s lacks the token, or has the value of a label:\n%s", name, text)
		}
	}
}

func (s *shop) openCustomers(ctx context.Context) {
	names := []string{"Fernhill", "Blue Harbor", "Müller & Söhne", "Kite", "Northwind", "Quartz", "O'Brien", "Tidewater", "Paper", "Orbit"}
	trades := []string{"Labs", "Logistics", "Analytics GmbH", "Studio", "Health", "Robotics", "Media Group International"}
	ops := []*ballastv1.Operation{
		client.NewCreateLedger("usd", "USD", 2), client.NewCreateLedger("eur", "EUR", 6), client.NewCreateLedger("gbp", "GBP", 2),
		client.NewCreateAccount("berlin", "eur", client.Limits{}, client.WithLabels(map[string]string{"name": "Fernhill Berlin"})),
		client.NewCreateAccount("london", "gbp", client.Limits{}, client.WithLabels(map[string]string{"name": "Fernhill London"})),
		client.NewCredit("berlin", 1_234_567_345_678),
	}
	for i := range 300 {
		id, name := fmt.Sprintf("cus_%04d", i), names[i%len(names)]+" "+trades[i%len(trades)]
		labels := map[string]string{"name": name, "plan": []string{"pro", "free", "free"}[i%3], "email": fmt.Sprintf("billing%d@example.com", i)}
		if n := i - 1; n >= 0 && n < len(hostileNames) {
			labels["name"], labels["note"] = hostileNames[n], hostileNames[n]
		}
		ops = append(ops, client.NewCreateAccount(id, "usd", client.Limits{Floor: new(int64(-500_000))}, client.WithLabels(labels)),
			client.NewCredit(id, 250_000), client.NewDebit(id, int64(1+i*i*7919%270_000)))
		if i%25 == 0 {
			ops = append(ops, client.NewSetFrozen(id, client.DebitsFrozen))
		}
	}
	many := map[string]string{}
	for i := range 12 {
		many[fmt.Sprintf("a-key-of-the-greatest-length-%03d", i)] = strings.Repeat("value ", 1+i*i/4)
	}
	s.submit(ctx, append(ops, client.NewSetLabels("cus_0003", many, []string{"email"}))...)
}
