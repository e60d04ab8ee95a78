package features

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"github.com/ballastdb/ballast/client"
)

// job has the arguments of one call.
type job struct{ id, account, other, reference string }

// expand fills in the variables of a command or a request.
func (j job) expand(text string) string {
	return os.Expand(text, func(name string) string {
		switch name {
		case "id":
			return j.id
		case "account":
			return j.account
		case "other":
			return j.other
		}
		return j.reference
	})
}

// newJobs chooses among all accounts.
func (s *shop) newJobs(n int) []job {
	jobs := make([]job, n)
	for k := range jobs {
		i := rand.IntN(s.accounts)
		jobs[k] = job{s.newID(), account(i), account((i + 1) % s.accounts), fmt.Sprintf("order-%d", s.events)}
	}
	return jobs
}

// call is a feature that a program calls. The programs in sdk/*/bench know it by its name.
type call struct {
	name   string
	golang func(context.Context, *client.Client, job) error
	// These have the steps of the call. An HTTP step is a path, or a path, an id and a body. A call
	// without steps is not offered.
	cli, http, redis []string
}

const debitRequest = `/v1/debits $id {"account":"$account","amount":"0.07","reference":"$reference"}`

func goDebit(ctx context.Context, c *client.Client, j job) error {
	return errorOf(c.Debit(ctx, j.account, 7, client.ID(j.id), client.WithReference(j.reference)))
}

func errorOf[T any](_ T, err error) error { return err }

// calls has the reads first. The number of changes that fit into --duration varies, and the length
// of statements would vary with it.
var calls = []call{
	{
		name:   "balance",
		golang: func(ctx context.Context, c *client.Client, j job) error { return errorOf(c.Account(ctx, j.account)) },
		cli:    []string{"balance $account"},
		http:   []string{"/v1/accounts/$account"},
		redis:  []string{"GET $account"},
	},
	{
		name: "statement",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			return errorOf(c.StatementPage(ctx, j.account, client.Stretch{}))
		},
		cli:  []string{"statement $account"},
		http: []string{"/v1/accounts/$account/statement"},
	},
	{
		name:   "debit",
		golang: goDebit,
		cli:    []string{"debit $account 0.07 --id $id --reference $reference"},
		http:   []string{debitRequest},
		redis:  []string{"BALLAST.DEBIT $account 7 $id"},
	},
	{
		name: "transfer",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			return errorOf(c.Transfer(ctx, j.account, j.other, 7, client.ID(j.id)))
		},
		cli:   []string{"transfer $account $other 0.07 --id $id"},
		http:  []string{`/v1/transfers $id {"debit_account":"$account","credit_account":"$other","amount":"0.07"}`},
		redis: []string{"BALLAST.TRANSFER $account $other 7 $id"},
	},
	{
		name: "charge",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			charge, err := c.Charge(ctx, j.account, 7, client.ID(j.id), client.WithReference(j.reference))
			return cmp.Or(err, charge.Err)
		},
		cli:   []string{"charge $account 0.07 --id $id --reference $reference"},
		http:  []string{`/v1/charges $id {"account":"$account","amount":"0.07","reference":"$reference"}`},
		redis: []string{"BALLAST.CHARGE $account 7 $id"},
	},
	{
		name: "hold and charge",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			hold, err := c.OpenHold(ctx, j.account, 10, client.ID(j.id), client.WithReference(j.reference))
			if err != nil {
				return err
			}
			defer hold.Close()
			charge, err := hold.Charge(ctx, 7)
			return cmp.Or(err, charge.Err)
		},
		cli: []string{"hold create $account 0.10 --id $id --reference $reference", "charge $account 0.07 --hold $id"},
		http: []string{
			`/v1/holds $id {"account":"$account","amount":"0.10","reference":"$reference"}`,
			`/v1/charges $id/charge {"account":"$account","amount":"0.07","hold":"$id"}`,
		},
		redis: []string{"BALLAST.HOLD $account 10 $id", "BALLAST.CHARGE $account 7 $id HOLD"},
	},
	{
		name: "debit and refund",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			if err := goDebit(ctx, c, j); err != nil {
				return err
			}
			return errorOf(c.Refund(ctx, j.id, client.ID("re_"+j.id)))
		},
		cli:   []string{"debit $account 0.07 --id $id --reference $reference", "refund $id --id re_$id"},
		http:  []string{debitRequest, `/v1/refunds re_$id {"charge":"$id"}`},
		redis: []string{"BALLAST.DEBIT $account 7 $id", "BALLAST.REFUND $id ALL re_$id"},
	},
	{
		name: "grant",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			_, _, err := c.CreateGrant(ctx, j.account, 500, monthLong, client.ID(j.id))
			return err
		},
		cli:  []string{"grant create $account 5.00 --expires 30d --id $id"},
		http: []string{`/v1/grants $id {"account":"$account","amount":"5.00","expires_in":"30d"}`},
	},
	{
		name: "plan",
		golang: func(ctx context.Context, c *client.Client, j job) error {
			return errorOf(c.SetAllowance(ctx, j.account, client.Allowance{Amount: 2000, Every: client.Month}, client.ID(j.id)))
		},
		cli:  []string{"allowance set $account 20.00 --every month --id $id"},
		http: []string{`/v1/accounts/$account/allowance $id {"amount":"20.00","every":"month"}`},
	},
}

// callRows has each call through each interface that offers it.
func callRows() (rows []row) {
	for _, c := range calls {
		for _, through := range interfaces {
			if through.name != overRedis || c.redis != nil {
				rows = append(rows, row{feature: c.name, through: through.name, unit: "call", prepare: through.prepare(c)})
			}
		}
	}
	return rows
}

// repeat returns work that does so many units again and again, for a length of time.
func repeat(length time.Duration, units int, do func(context.Context) error) work {
	return func(ctx context.Context) (done int, err error) {
		for end := time.Now().Add(length); err == nil && (done == 0 || time.Now().Before(end)); done += units {
			err = do(ctx)
		}
		return done, err
	}
}
