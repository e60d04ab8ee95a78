package redisids

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// Gap is a reason why Ballast may lack ids that Redis has. A switch and an import stop for it.
type Gap struct {
	Finding string
	// Advice ends with the condition under which an operator may accept the gap.
	Advice string
}

// TwiceAdvice is the advice for a gap that an operator can only accept.
const TwiceAdvice = "If a repeated change may take effect twice"

// Gaps returns the gaps that the rules have, or that the keys read so far have shown.
func (c *Carrier) Gaps() (gaps []Gap) {
	for _, reason := range c.Unknown {
		gaps = append(gaps, Gap{reason, TwiceAdvice})
	}
	for _, source := range c.Sources() {
		if source.Missing {
			gaps = append(gaps, Gap{source.Text, "Check --scripts and --ids. If Redis has no such id"})
		}
	}
	if c.unread != "" {
		gaps = append(gaps, Gap{c.unread, TwiceAdvice})
	}
	if c.unfit != "" {
		gaps = append(gaps, Gap{
			fmt.Sprintf("Redis has ids such as %.80q, and Ballast refuses every call with such an id. An id is at most %d bytes of "+
				"UTF-8, without control characters", c.unfit, limits.ID),
			"Let your programs encode their ids, also those in Redis. If no program sends such an id again",
		})
	}
	return gaps
}

// GapOfOtherKeys returns the gap for data that Unexplained has described.
func GapOfOtherKeys(data string) Gap {
	return Gap{
		"Redis has " + data + ". If they remember the ids of payments, a repeated payment is credited twice",
		"Name the keys of ids with --ids or --scripts, and other keys with --exclude. If no ids are among them",
	}
}

// Unexplained describes data on a server that are no balances, no ids and not excluded, or returns
// "". Any such key could remember a payment.
func (r *Rules) Unexplained(ctx context.Context, conn redis.Conn, info redisbook.Info, balances *redisbook.Book) (string, error) {
	return balances.OtherData(ctx, conn, info, func(page []string) ([]string, error) {
		page = slices.DeleteFunc(page, func(key string) bool { return r.Names(key) || balances.Exclude.Has(key) })
		return r.withoutMarkers(ctx, conn, page)
	})
}

// withoutMarkers leaves out the keys that only their values show to be ids.
func (r *Rules) withoutMarkers(ctx context.Context, conn redis.Conn, page []string) (rest []string, _ error) {
	if len(page) == 0 || !slices.ContainsFunc(r.rules, (*rule).byValue) {
		return page, nil
	}
	for _, key := range page {
		if err := errors.Join(conn.Send("TYPE", key), conn.Send("GETRANGE", key, 0, maxValue)); err != nil {
			return nil, err
		}
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, ""))
	if err != nil {
		return nil, err
	}
	for i, key := range page {
		kind, _ := replies[2*i].(string) // an ACL may hide the key
		value, _ := replies[2*i+1].([]byte)
		fits := func(rule *rule) bool { return rule.Type == kind && rule.Value == string(value) }
		if kind != "none" && !slices.ContainsFunc(r.rulesOf(key), fits) {
			rest = append(rest, key)
		}
	}
	return rest, nil
}
