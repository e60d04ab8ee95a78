package redisbook

import (
	"regexp"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// A stray key is the key of a balance with a suffix that only Ballast's Redis door understands,
// such as balance:ann?id=17. Redis acknowledges the change under that name, and the balance never
// gets it. Where an account's id is expected, a stray key stands for itself.

var doorSuffix = regexp.MustCompile(`\?(id=|overrun(&|$))`)

const strayProblem = "a program has sent Ballast's key suffix to Redis, so the change never reached the balance. " +
	"Correct the program, book the change, record its id, and delete the key, or only the field if the suffix is in a field"

// strayOf returns the balance that a stray key was meant for.
func (b *Book) strayOf(key string) (name keys.Name, isStray bool) {
	suffix := doorSuffix.FindStringIndex(key)
	if suffix == nil || b.Exclude.Has(key) || b.Exclude.Has(key[:suffix[0]]) {
		return name, false
	}
	name, _, isStray = b.Rules.Key(key[:suffix[0]])
	return name, isStray
}

func (b *Book) isStray(key string) bool {
	_, is := b.strayOf(key)
	return is
}

// isStrayAccount reports whether the suffix is inside the account's part of a key or a field, where
// a script's argument puts it.
func isStrayAccount(account string) bool { return doorSuffix.MatchString(account) }

// strayRow describes a stray key. The row has a balance only if the key is a string with an amount.
func (b *Book) strayRow(v value) reconcile.Row {
	name, _ := b.strayOf(v.key)
	row := reconcile.Row{Account: v.key, Place: "key " + v.key, Problem: strayProblem, Stray: true}
	row.Balance, _ = b.decimals(v.text, row.Place, b.isMinor(name.Decimals))
	return row
}
