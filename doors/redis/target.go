package redis

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/decimals"
	"github.com/ballastdb/ballast/doors/redis/keys"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Parts of a key that concern one command and not the account.
const (
	idSeparator      = "?id="
	attemptSeparator = "&attempt="
	// overrunOption stands before the id, so that no text in an id can ask for an overrun.
	overrunOption = "?overrun"
)

var errNoOverrun = refuse("This command cannot be an overrun. Use ?overrun with DECRBY, or use BALLAST.CHARGE. Nothing was done")

// target is what a key names: an account, and possibly the id and attempt of a change.
type target struct {
	keys.Name
	hash    bool // the key of a hash, without a field
	id      string
	attempt uint32
	overrun bool // a debit may use the debt limit
}

// target parses a key, and the field if the command is about a hash.
func (c *session) target(key string, field ...string) (target, error) {
	name, carried, err := cutID(key)
	if err != nil {
		return carried, err
	}
	to, err := c.targetNamed(name, field...)
	to.id, to.attempt = carried.id, carried.attempt
	to.overrun = carried.overrun
	return to, err
}

// targetNamed is target for a key that carries no id.
func (c *session) targetNamed(key string, field ...string) (to target, err error) {
	found := false
	if len(field) > 0 {
		if to.Name, found = c.server.config.Keys.Field(key, field[0]); !found {
			return to, refuse("No rule matches the field %.80q of %.80q: see redis_keys in this member's configuration", field[0], key)
		}
		return to, nil
	}
	if to.Name, found = c.server.config.Keys.Account(key); !found {
		return to, noRule(key)
	}
	return to, nil
}

// key parses a key that may also be the key of a hash.
func (c *session) key(key string) (target, error) {
	name, to, err := cutID(key)
	if err != nil {
		return to, err
	}
	found := false
	if to.Name, to.hash, found = c.server.config.Keys.Key(name); !found {
		return to, noRule(name)
	}
	return to, nil
}

func noRule(key string) error {
	return refuse("No rule matches the key %.80q: see redis_keys in this member's configuration. Only balances are kept here, and you "+
		"need no marker or lock keys: give each change an id instead", key)
}

// cutID separates the id and the options of a change from a key.
func cutID(key string) (name string, to target, err error) {
	name, id, named := strings.CutLast(key, idSeparator)
	if !named {
		name, id, named = strings.Cut(key, overrunOption+"&id=")
		to.overrun = named
	}
	if !named {
		name, to.overrun = strings.CutSuffix(key, overrunOption)
		return name, to, nil
	}
	if rest, n, has := strings.CutLast(id, attemptSeparator); has {
		id = rest
		if to.attempt, err = attempt(n); err != nil {
			return name, to, err
		}
	}
	if to.id = id; id == "" {
		return name, to, refuse("The key %.80q has an empty id", key)
	}
	return name, to, nil
}

func attempt(text string) (uint32, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n == 0 {
		return 0, refuse("The attempt is %.40q, expected a whole number of 1 or more", text)
	}
	return uint32(n), nil
}

// units reads minor units.
func units(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n == math.MinInt64 {
		return 0, refuse("The amount is %.40q, expected a 64-bit whole number of minor units (500 for 5.00 with two decimal places)", text)
	}
	return n, nil
}

// decimals parses an amount in the decimals of an account's ledger, and also returns the number of
// decimals.
func (c *session) decimals(account, text string) (int64, uint32, error) {
	scale, err := c.scale(account)
	if err != nil {
		return 0, 0, err
	}
	n, err := parseDecimals(text, scale)
	return n, scale, err
}

func parseDecimals(text string, scale uint32) (int64, error) {
	n, err := decimals.Parse(text, scale)
	if err != nil || n == math.MinInt64 {
		return 0, refuse("The amount %.40q does not fit %d decimal places, and amounts are never rounded: %v", text, scale, err)
	}
	return n, nil
}

// unknownAccount is the error of a change to an account that does not exist.
type unknownAccount string

func (a unknownAccount) Error() string {
	return "UNKNOWN_ACCOUNT There is no account " + strconv.Quote(string(a)) + ". Nothing moved."
}

func isUnknownAccount(err error) bool {
	var account unknownAccount
	return errors.As(err, &account)
}

func (c *session) scale(account string) (uint32, error) {
	if scale, known := c.server.config.Scales.OfAccount(c.token, account); known {
		return scale, nil
	}
	found, err := c.account(account)
	return found.GetScale(), err
}

// account reads an account after the pending commands were done.
func (c *session) account(id string) (*ballastv1.Account, error) {
	c.runPending()
	ctx := c.callContext()
	found, err := c.caller.Client.Account(ctx, id)
	if errors.Is(err, client.ErrUnknownAccount) {
		return nil, unknownAccount(id)
	}
	return found, err
}

// newScale returns the scale of accounts that SET ... NX opens.
func (c *session) newScale() (uint32, error) {
	scale, err := c.server.config.Scales.OfLedger(c.callContext(), c.caller.Client, c.token, c.server.config.Ledger)
	if errors.Is(err, client.ErrUnknownLedger) {
		return 0, refuse("The ledger in this member's setting redis_ledger does not exist, or this token may not use it")
	}
	return scale, err
}
