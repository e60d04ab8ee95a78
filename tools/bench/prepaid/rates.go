package prepaid

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// workload is one thing that callers do again and again, each time on a random one of its accounts.
type workload struct {
	accounts []string
	do       func(ctx context.Context, account string) error
}

// comparison is a workload and the one that it is measured against.
type comparison struct {
	name       string
	with, base workload
}

// Rates prints the ratios of pairs of workloads. They take turns, and each ratio is the median of
// the rounds. keys is the size of the large organisation.
func (c *Cluster) Rates(ctx context.Context, keys, rounds int, turn time.Duration) error {
	plain, granted := names("plain", 10_000), names("granted", 10_000)
	few, many := names("few", 10), names("many", keys)
	if err := c.openCustomers(ctx, plain, granted); err != nil {
		return err
	}
	for organisation, keys := range map[string][]string{"small": few, "large": many} {
		if err := c.openOrganisation(ctx, organisation, keys); err != nil {
			return err
		}
	}
	onPlans := names("key", len(plain))
	if err := c.openPlans(ctx, onPlans); err != nil {
		return err
	}
	for _, pair := range []comparison{
		{"hold and capture with three grants, beside none", workload{granted, c.holdAndCapture}, workload{plain, c.holdAndCapture}},
		{"hold and capture through a key on a plan, beside plain ones", workload{onPlans, c.holdAndCapture}, workload{plain, c.holdAndCapture}},
		{"debit through three levels with a cap on each, beside a plain one", workload{few, c.debit}, workload{plain, c.debit}},
		{"debit in the large organisation, beside one of ten keys", workload{many, c.debit}, workload{few, c.debit}},
	} {
		var ratios, bases []float64
		for range rounds {
			base, err := pair.base.rate(ctx, turn)
			if err != nil {
				return err
			}
			with, err := pair.with.rate(ctx, turn)
			if err != nil {
				return err
			}
			ratios, bases = append(ratios, with/base), append(bases, base)
		}
		slices.Sort(ratios)
		slices.Sort(bases)
		c.printf("%s: %.2f (%.2f to %.2f) of %.0f a second", pair.name, ratios[rounds/2], ratios[0], ratios[rounds-1], bases[rounds/2])
	}
	return nil
}

func (c *Cluster) openCustomers(ctx context.Context, plain, granted []string) error {
	return c.load(ctx, len(plain), func(i int) []*ballastv1.Operation {
		ops := []*ballastv1.Operation{
			client.NewCreateAccount(plain[i], ledger, client.Limits{}), client.NewCredit(plain[i], plenty),
			client.NewCreateAccount(granted[i], ledger, client.Limits{}),
		}
		for days := range int64(3) {
			grant := &ballastv1.CreateGrant{Account: granted[i], Amount: plenty, ExpiresIn: (days + 1) * int64(24*time.Hour)}
			ops = append(ops, &ballastv1.Operation{Kind: &ballastv1.Operation_CreateGrant{CreateGrant: grant}})
		}
		return ops
	})
}

// openPlans gives each key an account of its own, with three allowances and two caps for codes.
func (c *Cluster) openPlans(ctx context.Context, keys []string) error {
	return c.load(ctx, len(keys), func(i int) []*ballastv1.Operation {
		account := keys[i] + "-owner"
		ops := []*ballastv1.Operation{client.NewCreateAccount(account, ledger, client.Limits{}), client.NewCreateChildAccount(keys[i], account)}
		for _, code := range []string{"1", "2", "3"} {
			monthly := client.Allowance{Amount: 1 << 30, Every: client.Month}
			ops = append(ops, client.NewSetAllowance(account, monthly, client.WithAllowanceName("for-"+code), client.WithOnly(code)))
		}
		for _, code := range []string{"1", "2"} {
			caps := client.Caps{Calendar: []client.CalendarCap{{Period: client.Month, Limit: plenty}}, Only: []string{code}}
			ops = append(ops, client.NewSetCaps(account, caps))
		}
		return ops
	})
}

// openOrganisation opens a root, one team and its keys, each with a cap.
func (c *Cluster) openOrganisation(ctx context.Context, root string, keys []string) error {
	capped := func(account *ballastv1.CreateAccount) []*ballastv1.Operation {
		daily := &ballastv1.CalendarCap{Period: "day", Limit: plenty, Timezone: "Europe/Berlin"}
		caps := &ballastv1.SetVelocity{Account: account.GetAccount(), CalendarCaps: []*ballastv1.CalendarCap{daily}}
		return []*ballastv1.Operation{
			{Kind: &ballastv1.Operation_CreateAccount{CreateAccount: account}}, {Kind: &ballastv1.Operation_SetVelocity{SetVelocity: caps}},
		}
	}
	team := root + "-team"
	ops := append(capped(&ballastv1.CreateAccount{Account: root, Ledger: ledger}), client.NewCredit(root, plenty))
	if err := c.submit(ctx, append(ops, capped(&ballastv1.CreateAccount{Account: team, Parent: root})...)); err != nil {
		return err
	}
	return c.load(ctx, len(keys), func(i int) []*ballastv1.Operation {
		return capped(&ballastv1.CreateAccount{Account: keys[i], Parent: team})
	})
}

func (c *Cluster) debit(ctx context.Context, account string) error {
	_, err := c.client.Debit(ctx, account, 1)
	return err
}

func (c *Cluster) holdAndCapture(ctx context.Context, account string) error {
	id := c.client.NewID()
	if err := c.submit(ctx, []*ballastv1.Operation{
		client.NewHold(account, 10, client.HoldTerms{Timeout: time.Hour}, client.WithID(id), client.WithCode(1+rand.Uint32N(2))),
	}); err != nil {
		return err
	}
	_, err := c.client.CaptureHold(ctx, id, client.Capture{Amount: 7})
	return err
}

// rate returns how often a second all callers together get the workload done.
func (w workload) rate(ctx context.Context, turn time.Duration) (float64, error) {
	var done atomic.Int64
	began := time.Now()
	group, ctx := errgroup.WithContext(ctx)
	for range callers {
		group.Go(func() error {
			for ; time.Since(began) < turn; done.Add(1) {
				if err := w.do(ctx, w.accounts[rand.IntN(len(w.accounts))]); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := group.Wait()
	return float64(done.Load()) / time.Since(began).Seconds(), err
}
