// Package keys maps keys of the Redis protocol to accounts.
package keys

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// account is the placeholder for the account's id in a rule.
const account = "{account}"

// asDecimals ends a rule if programs read the balances as decimals.
var asDecimals = []string{"as", "decimals"}

// Rules are tried in order.
type Rules []rule

// Name is what a key, or a field of a hash, refers to.
type Name struct {
	// Account is the account with this balance. It is empty for the key of a hash whose fields name
	// accounts.
	Account string
	// Decimals means that programs read the balance as 12.50. Otherwise they read minor units, as
	// 1250.
	Decimals bool
}

// rule matches a string, or a field of a hash.
type rule struct {
	key, field     pattern
	hash, decimals bool
}

// pattern is a fixed text, or a text that contains the account's id.
type pattern struct {
	before, after string
	names         bool
}

// Parse reads rules that are separated by commas. Each rule is a key, or the key of a hash, a space
// and the field. Either the key or the field contains {account}, and "as decimals" may follow:
// "balance:{account}, user:{account} quota as decimals".
func Parse(text string) (Rules, error) {
	var rules Rules
	for part := range strings.SplitSeq(text, ",") {
		words, decimals := strings.Fields(part), false
		if n := len(words) - len(asDecimals); n > 0 && slices.Equal(words[n:], asDecimals) {
			words, decimals = words[:n], true
		}
		if len(words) == 0 || len(words) > 2 {
			return nil, fmt.Errorf("%q: expected a key, or a key and a field, such as balance:%s, optionally followed by "+
				"\"as decimals\"", part, account)
		}
		if strings.Count(part, account) != 1 {
			return nil, fmt.Errorf("%q: the rule must contain %s exactly once", strings.TrimSpace(part), account)
		}
		r := rule{key: parsePattern(words[0]), hash: len(words) == 2, decimals: decimals}
		if r.hash {
			r.field = parsePattern(words[1])
		}
		rules = append(rules, r)
	}
	if len(rules) == 0 {
		return nil, errors.New("expected a rule such as " + account)
	}
	return rules, nil
}

func parsePattern(text string) pattern {
	before, after, names := strings.Cut(text, account)
	return pattern{before, after, names}
}

// match reports whether a text matches, and returns the account's id if the pattern contains one.
func (p pattern) match(text string) (string, bool) {
	if !p.names {
		return "", text == p.before
	}
	rest, fits := strings.CutPrefix(text, p.before)
	if !fits {
		return "", false
	}
	id, fits := strings.CutSuffix(rest, p.after)
	return id, fits && id != ""
}

// Account returns the account whose balance is stored in a string.
func (r Rules) Account(key string) (Name, bool) {
	for _, rule := range r {
		if id, fits := rule.key.match(key); fits && !rule.hash {
			return Name{id, rule.decimals}, true
		}
	}
	return Name{}, false
}

// Field returns the account whose balance is stored in a field of a hash.
func (r Rules) Field(key, field string) (Name, bool) {
	for _, rule := range r {
		inKey, fits := rule.key.match(key)
		if !fits || !rule.hash {
			continue
		}
		if inField, fits := rule.field.match(field); fits {
			return Name{inKey + inField, rule.decimals}, true
		}
	}
	return Name{}, false
}

// Key returns what a key refers to, whether it is a string or a hash.
func (r Rules) Key(key string) (name Name, hash, ok bool) {
	for _, rule := range r {
		if id, fits := rule.key.match(key); fits {
			return Name{id, rule.decimals}, rule.hash, true
		}
	}
	return Name{}, false, false
}
