package redis

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// charge plans BALLAST.CHARGE. With the option HOLD, the id is that of the job's hold.
func charge(c *session, args []string) (step, error) {
	const required = 3 // key, units and id
	options := slices.DeleteFunc(slices.Clone(args[required:]), func(word string) bool { return strings.EqualFold(word, "HOLD") })
	hasHold := len(options) < len(args)-required
	plan := withID(argumentForm{names: 1, amount: true, zero: true}, func(names []string, cost int64, _ terms) *ballastv1.Operation {
		return client.NewCharge(names[0], cost)
	})
	s, err := plan(c, slices.Concat(args[:required], options))
	if err != nil {
		return s, err
	}
	if job := s.ops[0].GetCharge(); hasHold {
		job.Hold, s.name = s.name, opid.OfHoldsCharge(s.name, job.GetAmount())
	}
	s.applied = func(results []*ballastv1.Result) reply {
		r := results[0]
		return list(number(r.GetAmount()), number(r.GetUncharged()), number(r.GetAvailable()))
	}
	return s, nil
}
