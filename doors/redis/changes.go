package redis

import (
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// available answers a change with what is available after it.
func available(results []*ballastv1.Result) reply { return number(results[0].GetAvailable()) }

// creditOrDebit returns a credit, or a debit if the amount is negative.
func creditOrDebit(to target, units int64) *ballastv1.Operation {
	if units >= 0 {
		return client.NewCredit(to.Account, units)
	}
	op := client.NewDebit(to.Account, -units)
	op.GetDebit().Overrun = to.overrun
	return op
}

// add plans a credit or a debit. show makes the answer from the balance after it. An amount of 0
// moves nothing, so it is a read and needs no id.
func add(to target, units int64, show func(balance int64) reply) step {
	s := step{
		ops:     []*ballastv1.Operation{creditOrDebit(to, units)},
		applied: func(results []*ballastv1.Result) reply { return show(results[0].GetAvailable()) },
	}
	if units == 0 {
		s = readAccount(to, func(_ target, a *ballastv1.Account) reply {
			if a == nil {
				return explain(unknownAccount(to.Account))
			}
			return show(a.GetAvailable())
		})
	}
	s.name, s.attempt = to.id, to.attempt
	return s
}

// addOne plans INCR and DECR.
func addOne(units int64) planner {
	return func(c *session, args []string) (step, error) {
		to, err := c.target(args[0])
		if err != nil {
			return step{}, err
		}
		return addWhole(to, units)
	}
}

// addUnits plans INCRBY, DECRBY and HINCRBY. Their arguments are a key, possibly a field, and minor
// units.
func addUnits(sign int64) planner {
	return func(c *session, args []string) (step, error) {
		last := len(args) - 1
		to, err := c.target(args[0], args[1:last]...)
		if err != nil {
			return step{}, err
		}
		n, err := units(args[last])
		if err != nil {
			return step{}, err
		}
		return addWhole(to, sign*n)
	}
}

// addWhole refuses accounts with decimal balances, as Redis does: the program would not mean minor
// units.
func addWhole(to target, units int64) (step, error) {
	if to.Decimals {
		return step{}, refuse("value is not an integer: this balance has decimals. Use INCRBYFLOAT or HINCRBYFLOAT")
	}
	return add(to, units, number), nil
}

// addDecimals plans INCRBYFLOAT and HINCRBYFLOAT, without floating-point arithmetic.
func addDecimals(c *session, args []string) (step, error) {
	last := len(args) - 1
	to, err := c.target(args[0], args[1:last]...)
	if err != nil {
		return step{}, err
	}
	n, scale, err := c.decimals(to.Account, args[last])
	if err != nil {
		return step{}, err
	}
	s := add(to, n, func(balance int64) reply { return text(amount.Format(balance, scale)) })
	s.scale = scale
	return s, nil
}

// openAccount plans SET key amount NX. It cannot take effect twice, because afterwards the account
// exists.
func openAccount(c *session, args []string) (step, error) {
	fresh := false
	for i := 2; i < len(args); i++ {
		switch strings.ToUpper(args[i]) {
		case "NX":
			fresh = true
		case "EX", "PX", "EXAT", "PXAT":
			// Sent by programs that fill a cache; accounts do not expire.
			i++
		default:
			return step{}, refuse("SET supports only the options NX, EX and PX here, not %.40q", args[i])
		}
	}
	if !fresh {
		return step{}, refuse("SET would make or destroy money. Use INCRBY or BALLAST.CREDIT with an id, or SET ... NX to " +
			"open an account")
	}
	return c.open(args[:2], okay, reply{kind: nullReply})
}

// openNew plans SETNX and HSETNX, which answer with a number.
func openNew(c *session, args []string) (step, error) { return c.open(args, number(1), number(0)) }

// open plans a command with a key, possibly a field, and money. It answers with opened, or with
// exists if the account exists.
func (c *session) open(args []string, opened, exists reply) (step, error) {
	last := len(args) - 1
	money := args[last]
	to, err := c.target(args[0], args[1:last]...)
	if err != nil {
		return step{}, err
	}
	ledger, n := c.server.config.Ledger, int64(0)
	if ledger == "" {
		return step{}, refuse("SET ... NX cannot open an account, because no ledger is configured: " +
			"set redis_ledger in this member's configuration")
	}
	if to.Decimals {
		var scale uint32
		if scale, err = c.newScale(); err == nil {
			n, err = parseDecimals(money, scale)
		}
	} else {
		n, err = units(money)
	}
	if err != nil {
		return step{}, err
	}
	s := step{
		name: to.id, attempt: to.attempt, ifExists: &exists,
		refused: func(r *ballastv1.Result) (reply, bool) {
			return exists, r.GetCode() == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS
		},
		applied: func([]*ballastv1.Result) reply { return opened },
		ops:     []*ballastv1.Operation{client.NewCreateAccount(to.Account, ledger, client.Limits{})},
	}
	switch {
	case n < 0:
		return step{}, refuse("The amount is %.40q, but an opening balance must be 0 or more", money)
	case n > 0:
		s.ops = append(s.ops, client.NewCredit(to.Account, n))
	}
	return s, nil
}
