package redis

import (
	"cmp"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// increxOptions holds the options of INCREX.
type increxOptions struct {
	by, low, high    string // empty: not given
	float, saturated bool
}

func parseIncrexOptions(args []string) (w increxOptions, err error) {
	w.by = "1"
	for i := 0; i < len(args); i++ {
		option, value := strings.ToUpper(args[i]), ""
		switch option {
		case "SATURATE":
			w.saturated = true
			continue
		case "ENX", "PERSIST": // for expiry, which accounts do not have
			continue
		}
		if i++; i < len(args) {
			value = args[i]
		}
		switch option {
		case "BYINT", "BYFLOAT":
			w.by, w.float = value, option == "BYFLOAT"
		case "LBOUND":
			w.low = value
		case "UBOUND":
			w.high = value
		case "EX", "PX", "EXAT", "PXAT":
		default:
			return w, refuse("INCREX supports only the options BYINT, BYFLOAT, LBOUND, UBOUND and SATURATE here, not %.40q", args[i-1])
		}
		if value == "" {
			return w, refuse("%s needs a number after it. Nothing was done", option)
		}
	}
	return w, nil
}

// addBounded plans INCREX, which returns the balance and how much was moved: 0 if a bound prevented
// it.
func addBounded(c *session, args []string) (step, error) {
	to, err := c.target(args[0])
	if err != nil {
		return step{}, err
	}
	if to.overrun {
		return step{}, errNoOverrun
	}
	w, err := parseIncrexOptions(args[1:])
	if err != nil {
		return step{}, err
	}
	if to.Decimals && !w.float {
		return addWhole(to, 1) // returns the reason
	}
	parse, show := units, number
	var scale uint32
	if w.float {
		if scale, err = c.scale(to.Account); err != nil {
			return step{}, err
		}
		parse = func(text string) (int64, error) { return parseDecimals(text, scale) }
		show = func(n int64) reply { return decimal(amount.Format(n, scale)) }
	}
	n, err := parse(w.by)
	if err != nil {
		return step{}, err
	}
	s := add(to, n, func(balance int64) reply { return list(show(balance), show(0)) })
	if n == 0 {
		return s, nil
	}
	if s.ops[0], err = w.limit(s.ops[0], n, parse); err != nil {
		return step{}, err
	}
	op := s.ops[0]
	s.scale = scale
	s.applied = func(results []*ballastv1.Result) reply {
		return list(show(results[0].GetAvailable()), show(-amountTaken(op, results[0])))
	}
	s.refused = func(r *ballastv1.Result) (reply, bool) {
		balance := r.GetAvailable() // with a bound: the distance from it
		if n > 0 {
			balance = -balance
		}
		return list(show(op.GetBoundedChange().GetBound()+balance), show(0)),
			r.GetCode() == ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS || r.GetCode() == ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED
	}
	return s, nil
}

// limit returns the operation that changes a balance by n as plain does, but keeps to the bound
// that it moves towards. A balance is never below 0, so a debit needs no bound for that.
func (w increxOptions) limit(plain *ballastv1.Operation, n int64, parse func(string) (int64, error)) (*ballastv1.Operation, error) {
	low, lowErr := parse(cmp.Or(w.low, "0"))
	high, highErr := parse(cmp.Or(w.high, "0"))
	switch account := accountOf(plain); {
	case lowErr != nil || highErr != nil:
		return nil, cmp.Or(lowErr, highErr)
	case w.low != "" && w.high != "" && low > high:
		return nil, refuse("LBOUND is above UBOUND. Nothing was done")
	case n > 0 && w.high != "":
		return client.NewBoundedChange(account, n, client.Bound{Available: max(high, 0), Partial: w.saturated}), nil
	case n < 0 && low > 0:
		return client.NewBoundedChange(account, n, client.Bound{Available: low, Partial: w.saturated}), nil
	case n < 0 && w.saturated:
		return client.NewTransferUpTo(account, "", -n), nil
	}
	return plain, nil
}
