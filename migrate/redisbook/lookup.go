package redisbook

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// This file reads single accounts, for a caller that follows a server's changes.

// MarkerPrefix begins the keys that ballast redis move keeps in Redis. None is a balance.
const MarkerPrefix = "ballast-move:"

// ShadowStream is the key to which scripts add their changes for ballast shadow.
const ShadowStream = "ballast-shadow"

// Find returns where a key stores balances, and the name of the field. A stray key of any type
// counts as a string, so that every reader passes it on.
func (b *Book) Find(key string) (place keys.Place, field string) {
	if strings.HasPrefix(key, MarkerPrefix) {
		return keys.Nowhere, ""
	}
	if b.isStray(key) {
		return keys.String, ""
	}
	place, field = b.Rules.Find(key)
	if b.Exclude.has(key, field) {
		return keys.Nowhere, ""
	}
	return place, field
}

// IsBalance reports whether a field of a hash has a balance.
func (b *Book) IsBalance(key, field string) bool {
	_, named := b.Rules.Field(key, field)
	return named && !b.Exclude.has(key, field)
}

// Balance is what a server has for an account.
type Balance struct {
	Account string
	// Location is where the balance is or, by the first rule, would be. Its key is empty if no rule
	// has a place for the account.
	keys.Location
	Exists bool
	Units  int64
	// Text is the balance as Redis stores it.
	Text string
	// Problem says why the balance cannot be read.
	Problem string
	// Stray means that Account is a stray key that exists. It always has a Problem.
	Stray bool

	scale uint32     // of the text, if it has no named unit
	size  cells.Unit // the named unit
	whole bool       // the text has no decimal point
}

// Format returns the text for another balance, in the form that this one has. A whole number stays
// whole if it can, because INCRBY takes nothing else.
func (v Balance) Format(units int64) string {
	text := v.size.FromWhole(amount.Format(units, v.scale))
	if whole, fraction, _ := strings.Cut(text, "."); v.whole && strings.Trim(fraction, "0") == "" {
		return whole
	}
	return text
}

// DecideUnit keeps the unit that the last reading has shown, because single balances cannot show
// it. The error is an *importer.UsageError.
func (b *Book) DecideUnit() error {
	if b.Unit != Undecided {
		return nil
	}
	if b.Scale > 0 && !b.hasPoint {
		return &importer.UsageError{Problem: fmt.Sprintf("no balance has a decimal point: give --unit %s or --major-units",
			cells.LikelyUnit(b.Scale, b.Asset))}
	}
	b.Unit = Major
	return nil
}

// Lookup reads the balances of accounts in one round trip.
func (b *Book) Lookup(ctx context.Context, conn redis.Conn, accounts []string) ([]Balance, error) {
	places := make([][]keys.Location, len(accounts))
	commands := []command{{name: "PING"}} // so that there is a reply
	for i, account := range accounts {
		places[i] = b.locations(account)
		for _, at := range places[i] {
			commands = append(commands, readCommand(at.Key, at.Field))
		}
	}
	replies, err := (&connection{conn: conn}).try(ctx, commands)
	if err != nil {
		return nil, err
	}
	found := make([]Balance, len(accounts))
	for i, account := range accounts {
		balance := &found[i]
		balance.Account = account
		for _, at := range places[i] {
			if balance.Key == "" && !b.isStray(at.Key) {
				b.locate(balance, at)
			}
			replies = replies[1:]
			err := b.takeReply(value{key: at.Key, field: at.Field}, replies[0], func(v value) error {
				b.locate(balance, at)
				b.parse(balance, v)
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// locations returns where to look for an account's balance, or for a stray key.
func (b *Book) locations(account string) []keys.Location {
	if b.isStray(account) {
		return []keys.Location{{Key: account}}
	}
	return slices.DeleteFunc(b.Rules.Locations(account), func(at keys.Location) bool {
		return b.Exclude.has(at.Key, at.Field) || b.isStray(at.Key)
	})
}

func (b *Book) locate(balance *Balance, at keys.Location) {
	balance.Location, balance.scale = at, b.Scale
	balance.whole = !b.hasPoint
	if b.isMinor(at.Decimals) {
		balance.scale = 0
	}
	if b.Unit == Named {
		balance.size = b.Size
	}
}

func (b *Book) parse(balance *Balance, v value) {
	if b.isStray(v.key) || isStrayAccount(balance.Account) {
		balance.Exists, balance.Stray = true, true
		balance.Problem = strayProblem
		return
	}
	row := reconcile.Row{Account: balance.Account, Problem: v.problem}
	if balance.Exists {
		row.Problem = "another key names this account, too"
	}
	if row.Problem == "" {
		row.Balance, row.Problem = b.decimals(v.text, v.key, b.isMinor(balance.Decimals))
	}
	balance.Exists, balance.whole = true, !strings.Contains(v.text, ".")
	balance.Text = v.text
	balance.Units, balance.Problem = importer.ReadBalance(row, b.Scale)
	if balance.Problem != "" {
		balance.Problem = fmt.Sprintf("key %.80q: %s", v.key, balance.Problem)
	}
}

// SharedKeys returns the hashes in which the last reading found a field for each account.
func (b *Book) SharedKeys() []string { return b.shared }

// AccountsOf returns the accounts whose balances a key has. It asks the server only about a hash
// with a field for each account.
func (b *Book) AccountsOf(ctx context.Context, conn redis.Conn, key string) (accounts []string, err error) {
	if b.isStray(key) {
		return []string{key}, nil
	}
	if name, _, _ := b.Rules.Key(key); name.Account != "" {
		return []string{name.Account}, nil
	}
	once := *b.Server
	once.retries = 0
	err = b.fields(ctx, &connection{server: &once, conn: conn}, key, func(v value) error {
		name, _ := b.Rules.Field(key, v.field)
		accounts = append(accounts, name.Account)
		return nil
	})
	return accounts, err
}

// OtherData describes the first things on a server that are no balances, or returns "". filter
// returns those of a page of keys that count. Of the hashes that have a balance in one field, it
// examines a sample.
func (b *Book) OtherData(ctx context.Context, conn redis.Conn, info Info, filter func([]string) ([]string, error)) (string, error) {
	if info.Keys() > count(info.part(fmt.Sprint("db", b.Server.database), "keys")) {
		return "its other databases", nil
	}
	for cursor, more := firstCursor, true; more; more = cursor != firstCursor {
		reply, err := redis.DoContext(conn, ctx, "SCAN", cursor, "COUNT", 4*pageKeys)
		if err != nil {
			return "", err
		}
		var page []string
		cursor, page, err = scanned(reply)
		if err == nil {
			page, err = filter(page)
		}
		if err != nil {
			return "", err
		}
		if other := b.otherIn(ctx, conn, page); other != "" {
			return other, nil
		}
	}
	return "", nil
}

func (b *Book) otherIn(ctx context.Context, conn redis.Conn, page []string) string {
	samples := 3
	var others otherKeys
	for _, key := range page {
		switch place, _ := b.Find(key); {
		case place == keys.Nowhere:
			others.add(key)
		case place == keys.Field && samples > 0:
			samples--
			if fields, err := redis.Int(redis.DoContext(conn, ctx, "HLEN", key)); err != nil || fields > 1 {
				return fmt.Sprintf("the other fields of %.80q", key)
			}
		}
	}
	return others.String()
}

// otherKeys keeps one example for each of a few prefixes.
type otherKeys []string

func (o *otherKeys) add(key string) {
	prefix, _, _ := strings.Cut(key, ":")
	known := slices.ContainsFunc(*o, func(other string) bool { return strings.HasPrefix(other+":", prefix+":") })
	if !known && len(*o) < shownExamples && !strings.HasPrefix(key, MarkerPrefix) && key != ShadowStream {
		*o = append(*o, key)
	}
}

func (o *otherKeys) String() string {
	if len(*o) == 0 {
		return ""
	}
	var quoted []string
	for _, key := range slices.Sorted(slices.Values(*o)) {
		quoted = append(quoted, fmt.Sprintf("%.80q", key))
	}
	return "other keys such as " + strings.Join(quoted, ", ")
}
