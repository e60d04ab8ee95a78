package features

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	// largeShare says that the large customer has one in so many rows of usage.
	largeShare = 5
	// rowsInRun is the number of rows of usage after which each customer has a new reference.
	rowsInRun = 25_000
)

func (s *shop) writeTable(file, header string, rows int, line func(i int) string) error {
	text := bytes.NewBufferString(header + "\n")
	for i := range rows {
		text.WriteString(line(i) + "\n")
	}
	return os.WriteFile(filepath.Join(s.Dir, file), text.Bytes(), 0o644)
}

func importOpening(ctx context.Context, s *shop) (work, error) {
	err := s.writeTable("opening.csv", "id,account,amount", s.customers, func(i int) string {
		return fmt.Sprintf("%s,%s,%d.00", s.newID(), account(i), 9_000_000+i)
	})
	if err != nil {
		return nil, err
	}
	return command(customers, "import opening.csv --ledger usd --kind-is credit --create-accounts")(ctx, s)
}

// withUsageFile first writes usage.csv, unless an earlier row has written it.
func withUsageFile(next preparation) preparation {
	return func(ctx context.Context, s *shop) (work, error) {
		if _, err := os.Stat(filepath.Join(s.Dir, "usage.csv")); err == nil {
			return next(ctx, s)
		}
		random := rand.New(rand.NewPCG(1, 1))
		err := s.writeTable("usage.csv", "id,account,amount,reference", s.usage, func(i int) string {
			customer := 0
			if i%largeShare > 0 {
				customer = 1 + random.IntN(s.customers-1)
			}
			return fmt.Sprintf("%s,%s,0.%02d,run-%d-%d", s.newID(), account(customer), 1+random.IntN(99), customer, i/rowsInRun)
		})
		if err != nil {
			return nil, err
		}
		return next(ctx, s)
	}
}

// openAccounts opens all accounts but the customers', with a floor that no debit reaches. Every
// tenth account gets a label and a grant.
func openAccounts(_ context.Context, s *shop) (work, error) {
	limits := client.Limits{Floor: new(int64(-driver.Plenty))}
	pro := client.WithLabels(map[string]string{"plan": "pro"})
	open := func(i int) []*ballastv1.Operation {
		id := account(s.customers + i)
		if i%10 > 0 {
			return []*ballastv1.Operation{client.NewCreateAccount(id, ledger, limits)}
		}
		grant := client.NewCreateGrant(id, 500, monthLong, client.ID(s.newID()))
		return []*ballastv1.Operation{client.NewCreateAccount(id, ledger, limits, pro), grant}
	}
	n := s.accounts - s.customers
	return func(ctx context.Context) (int, error) {
		return n, s.inProcess(func() error { return s.cluster.Bulk(ctx, n, open) })
	}, nil
}

var monthLong = client.GrantTerms{Expires: client.Expiry{In: 30 * 24 * time.Hour}}
