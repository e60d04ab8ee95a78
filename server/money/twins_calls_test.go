package money_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// twinCalls invents the requests of TestTwins.
type twinCalls struct {
	*rand.Rand
	now       time.Time
	sent      [][]*ballastv1.Operation
	names     map[string][]string // the ids of top-ups, and of applied operations by their kind
	sequences []uint64
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (c *twinCalls) customer() string { return oneOf(c.Rand, "ann", "bob", "eva") }

func (c *twinCalls) spender() string { return oneOf(c.Rand, "ann", "team", "key", "bob", "eva") }

func (c *twinCalls) sometimes() bool { return c.IntN(4) == 0 }

func (c *twinCalls) duration() int64 {
	return int64(oneOf(c.Rand, time.Second, time.Hour, 3*day, 30*day))
}

// name returns an id of one of the kinds. It is often among the newest.
func (c *twinCalls) name(kinds ...string) string {
	names := append([]string{"00000000-0000-8000-8000-000000000000"}, c.names[oneOf(c.Rand, kinds...)]...)
	return oneOf(c.Rand, names[max(0, len(names)-oneOf(c.Rand, 2, 30, 1000)):]...)
}

func (c *twinCalls) noteApplied(op *ballastv1.Operation, sequence uint64) (kind string) {
	kind = string(op.ProtoReflect().WhichOneof(opinfo.Kinds().Get(0).ContainingOneof()).Name())
	c.names[kind], c.sequences = append(c.names[kind], op.GetId()), append(c.sequences, sequence)
	return kind
}

// operation gives a kind an id of any form, and the time of a clock that may be wrong.
func (c *twinCalls) operation(kind proto.Message) *ballastv1.Operation {
	issued := c.now.Add(oneOf(c.Rand, 0, 0, 0, -time.Hour, 30*time.Second))
	timed := fmt.Sprintf("%08x-%04x-7abc-8def-%012x", issued.UnixMilli()>>16, issued.UnixMilli()&0xffff, c.Uint64()>>16)
	op := fakes.Op(oneOf(c.Rand, timed, timed, strings.ToUpper(timed), timed[24:], strings.Repeat(timed, 3)), kind)
	op.IssuedAt = issued.UnixNano()
	op.Code = oneOf[uint32](c.Rand, 0, 0, 7)
	op.Reference = oneOf(c.Rand, "", "order")
	return op
}

func (c *twinCalls) opening() (operations []*ballastv1.Operation) {
	for _, kind := range []proto.Message{
		&ballastv1.CreateLedger{Name: "eur", Asset: "EUR", Scale: 2},
		&ballastv1.CreateAccount{Account: "ann", Ledger: "usd", DebtLimit: new(int64(500))},
		&ballastv1.CreateAccount{Account: "team", Parent: "ann"},
		&ballastv1.CreateAccount{Account: "key", Parent: "team"},
		&ballastv1.CreateAccount{Account: "bob", Ledger: "usd"},
		&ballastv1.CreateAccount{Account: "eva", Ledger: "eur"},
	} {
		operations = append(operations, c.operation(kind))
	}
	c.sent = append(c.sent, operations)
	return operations
}

func (c *twinCalls) request() (operations []*ballastv1.Operation) {
	if c.IntN(3) == 0 {
		return c.retry()
	}
	for left := c.IntN(3); left >= 0; left-- {
		op := c.operation(oneOf(c.Rand, c.aboutHold, c.aboutHold, c.movement, c.aboutCredit, c.aboutAccount)(1 + c.Int64N(200)))
		op.Linked = left > 0 && c.sometimes()
		if op.GetHold() != nil && c.sometimes() { // a capture overtakes its hold
			operations = append(operations, c.operation(&ballastv1.CaptureHold{Hold: op.GetId()}))
		}
		operations = append(operations, op)
	}
	c.sent = append(c.sent, operations)
	return operations
}

// retry repeats a request as a late copy, a new call, a new attempt, or with other content.
func (c *twinCalls) retry() (operations []*ballastv1.Operation) {
	isNew, isAttempt := c.IntN(2) == 0, c.sometimes()
	for _, op := range oneOf(c.Rand, c.sent[max(0, len(c.sent)-oneOf(c.Rand, 150, 2000)):]...) {
		op = proto.CloneOf(op)
		op.RetryRefused = isAttempt
		if isNew {
			op.IssuedAt = c.now.UnixNano()
		}
		if c.IntN(10) == 0 {
			op.Reference = "another order"
		}
		operations = append(operations, op)
	}
	c.sent = append(c.sent, operations)
	return operations
}

func (c *twinCalls) aboutHold(amount int64) proto.Message {
	hold := &ballastv1.Hold{Account: c.spender(), Amount: amount, Timeout: c.duration(), InParts: c.sometimes(), NoGrants: c.sometimes()}
	return oneOf[proto.Message](c.Rand, hold, hold, hold,
		&ballastv1.CaptureHold{Hold: c.name("hold"), Amount: partOrAll(amount / 2), Overrun: c.sometimes()},
		&ballastv1.CaptureHold{Hold: c.name("hold"), CreditAccount: oneOf(c.Rand, "", "busy")},
		&ballastv1.Charge{Account: c.spender(), Amount: oneOf(c.Rand, 0, amount, 100*amount), Hold: oneOf(c.Rand, "", c.name("hold"))},
		&ballastv1.VoidHold{Hold: c.name("hold")},
		&ballastv1.ExtendHold{Hold: c.name("hold"), Timeout: c.duration()},
		&ballastv1.Refund{Charge: c.name("hold", "hold", "debit", "capture_hold"), Amount: oneOf(c.Rand, nil, new(int64(3)))},
	)
}

func (c *twinCalls) movement(amount int64) proto.Message {
	return oneOf[proto.Message](c.Rand,
		&ballastv1.Credit{Account: c.customer(), Amount: 8 * amount},
		&ballastv1.Debit{Account: c.spender(), Amount: amount, Overrun: c.sometimes()},
		&ballastv1.Transfer{DebitAccount: c.spender(), CreditAccount: "busy", Amount: amount, SpendGrants: c.sometimes()},
		&ballastv1.TransferUpTo{DebitAccount: c.spender(), Amount: amount},
		&ballastv1.BoundedChange{Account: c.customer(), Amount: -amount, Partial: c.sometimes()},
		&ballastv1.Reverse{Sequence: oneOf(c.Rand, c.sequences...)},
		&ballastv1.Payout{Account: c.customer(), Amount: amount},
		&ballastv1.WriteOff{Account: c.customer(), All: true},
		&ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: c.name("credit", "create_grant", "top-up")}},
	)
}

func (c *twinCalls) aboutCredit(amount int64) proto.Message {
	price := oneOf(c.Rand, nil, nil, &amount)
	return oneOf[proto.Message](c.Rand,
		&ballastv1.CreateGrant{Account: c.customer(), Amount: amount, ExpiresIn: c.duration(), Price: price},
		&ballastv1.CreateGrant{Account: c.customer(), Amount: amount, ExpiresIn: c.duration(), Free: true, Only: []string{"7"}},
		&ballastv1.ExtendGrant{Grant: c.name("create_grant"), ExpiresIn: c.duration()},
		&ballastv1.RevokeGrant{Grant: c.name("create_grant")},
		&ballastv1.SetAllowance{Account: c.customer(), Amount: amount, Every: oneOf(c.Rand, "day", "month"), Price: price, Rollover: amount / 4},
		eagerTopUps(c.customer(), amount, oneOf(c.Rand, 0, day)),
		&ballastv1.LeaseTopUp{TopUp: c.name("top-up"), Timeout: int64(time.Minute)},
		&ballastv1.SettleTopUp{TopUp: c.name("top-up"), Outcome: ballastv1.TopUpOutcome(1 + c.Int32N(3))},
	)
}

func (c *twinCalls) aboutAccount(amount int64) proto.Message {
	visitor := fmt.Sprint("visitor-", c.IntN(9))
	return oneOf[proto.Message](c.Rand,
		&ballastv1.CreateAccount{Account: visitor, Ledger: "usd"},
		&ballastv1.CloseAccount{Account: visitor},
		&ballastv1.SetFrozen{Account: c.spender(), Frozen: c.IntN(10) == 0},
		&ballastv1.SetLimits{Account: c.customer(), Floor: new(-amount)},
		&ballastv1.SetLedgerLimits{Ledger: "usd", DebtLimit: &amount},
		&ballastv1.SetLowBalance{Account: c.customer(), Threshold: amount},
		&ballastv1.SetLabels{Account: c.spender(), Labels: map[string]string{"seats": fmt.Sprint(amount % 3)}},
		&ballastv1.SetVelocity{Account: c.spender(), CalendarCaps: []*ballastv1.CalendarCap{{Period: "day", Limit: 20 * amount}}},
		&ballastv1.AddExtra{Account: c.spender(), Period: "day", Amount: amount},
	)
}
