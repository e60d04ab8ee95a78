package redis

import (
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// readFunc returns the answer for one account, which is nil if it does not exist.
type readFunc func(of target, a *ballastv1.Account) reply

// balance returns what is available, in the form that the key's rule defines. If the account does
// not exist, there is no balance.
func balance(of target, a *ballastv1.Account) reply {
	switch {
	case a == nil:
		return reply{kind: nullReply}
	case of.Decimals:
		return text(amount.Format(a.GetAvailable(), a.GetScale()))
	}
	return text(strconv.FormatInt(a.GetAvailable(), 10))
}

// readOne plans a command about a string, or a field of a hash.
func readOne(show readFunc) planner {
	return func(c *session, args []string) (step, error) {
		to, err := c.target(args[0], args[1:]...)
		return readAccount(to, show), err
	}
}

// readKey plans a command about a key, whether it is a string or a hash.
func readKey(show readFunc) planner {
	return func(c *session, args []string) (step, error) {
		to, err := c.key(args[0])
		return readAccount(to, show), err
	}
}

func readAccount(to target, show readFunc) step {
	return readAll([]target{to}, func(found []*ballastv1.Account) reply { return show(to, found[0]) })
}

// readMany plans MGET.
func readMany(c *session, args []string) (step, error) {
	all := make([]target, len(args))
	for i, key := range args {
		var err error
		if all[i], err = c.target(key); err != nil {
			return step{}, err
		}
	}
	return readBalances(all), nil
}

// readFields plans HMGET: a key and several fields.
func readFields(c *session, args []string) (step, error) {
	all := make([]target, len(args)-1)
	for i, field := range args[1:] {
		var err error
		if all[i], err = c.target(args[0], field); err != nil {
			return step{}, err
		}
	}
	return readBalances(all), nil
}

func readBalances(all []target) step {
	return readAll(all, func(found []*ballastv1.Account) reply {
		balances := list()
		for i, a := range found {
			balances.parts = append(balances.parts, balance(all[i], a))
		}
		return balances
	})
}

// readAll plans a read of the accounts that keys name, in their order. A hash whose fields name
// accounts always exists.
func readAll(all []target, show func([]*ballastv1.Account) reply) step {
	s := step{found: func(found map[string]*ballastv1.Account) reply {
		accounts := make([]*ballastv1.Account, len(all))
		for i, to := range all {
			if accounts[i] = found[to.Account]; to.Account == "" {
				accounts[i] = &ballastv1.Account{}
			}
		}
		return show(accounts)
	}}
	for _, to := range all {
		if to.Account != "" {
			s.accounts = append(s.accounts, to.Account)
		}
	}
	return s
}

// countKeys plans EXISTS.
func countKeys(c *session, args []string) (step, error) {
	all := make([]target, len(args))
	for i, key := range args {
		var err error
		if all[i], err = c.key(key); err != nil {
			return step{}, err
		}
	}
	return readAll(all, func(found []*ballastv1.Account) reply {
		count := int64(0)
		for _, a := range found {
			if a != nil {
				count++
			}
		}
		return number(count)
	}), nil
}

func exists(_ target, a *ballastv1.Account) reply {
	if a == nil {
		return number(0)
	}
	return number(1)
}

func typeOf(of target, a *ballastv1.Account) reply {
	switch {
	case a == nil:
		return status("none")
	case of.hash:
		return status("hash")
	}
	return status("string")
}

// lifetime plans TTL and PTTL. Accounts never expire. Some clients skip keys without a TTL, so it
// reports Config.TTL.
func lifetime(unit time.Duration) planner {
	return func(c *session, args []string) (step, error) {
		left := int64(-1)
		if c.server.config.TTL > 0 {
			left = int64(c.server.config.TTL / unit)
		}
		return readKey(func(_ target, a *ballastv1.Account) reply {
			if a == nil {
				return number(-2)
			}
			return number(left)
		})(c, args)
	}
}

// expire plans EXPIRE and PEXPIRE. In a transaction, programs use them to renew a key that they
// have just changed. That is accepted and has no effect. Outside a transaction it is refused: it
// would ask to delete money after some time.
func expire(c *session, args []string) (step, error) {
	if c.queue == nil {
		return step{}, refuse("Accounts do not expire. BALLAST.HOLD with EX sets money aside for a time. Nothing was done")
	}
	if left, err := strconv.ParseInt(args[1], 10, 64); err != nil || left <= 0 {
		return step{}, refuse("The expiry time is %.40q, expected 1 or more: a lower value would delete the key, "+
			"and accounts cannot be deleted", args[1])
	}
	return readKey(exists)(c, args[:1])
}
