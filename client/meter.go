package client

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Meter charges for a stream or a call as it goes. It holds a step, counts costs against it,
// charges them, and holds the next. If the process dies, the open step is lost. It is safe for
// concurrent use.
type Meter struct {
	client   *Client
	template *ballastv1.Operation // the hold of a whole step
	home     *home                // the cluster of the first step, and so of all

	// adding lets one Add at a time replace the step, and guards uncapped.
	adding   sync.Mutex
	uncapped bool

	// mu guards what follows, and the steps' counts. It is never held during a call.
	mu     sync.Mutex
	step   *meterStep
	total  int64
	closed bool
}

// meterStep is one hold of a meter.
type meterStep struct {
	used, limit int64
	ended       bool
	idle        *time.Timer
	// charge ends the step. Every call waits for the same outcome.
	charge func() Charge
}

// OpenMeter holds the first step of a meter, in minor units, or what is left if that is less. If it
// returns an error, such as ErrInsufficientFunds, do not start the work. Otherwise defer Close.
//
// Each step is a hold with an id of its own, so a meter takes no ID. Its entries get the reference,
// the code and the event time of the options. See also WithHoldTimeout.
func (c *Client) OpenMeter(ctx context.Context, account string, step int64, options ...OpOption) (*Meter, error) {
	m := &Meter{client: c, template: newKeptHold(account, step, options)}
	if m.template.GetId() != "" {
		return nil, invalidf("id", "a meter takes no id, because each step is a hold of its own: use WithReference")
	}
	if err := c.prepareOne(proto.CloneOf(m.template)); err != nil {
		return nil, err
	}
	if err := m.nextStep(ctx, 0); err != nil {
		return nil, err
	}
	return m, nil
}

// Add counts a cost in minor units. Call it before you deliver what it pays for. If it returns an
// error, such as ErrInsufficientFunds, the cost is not charged: stop the work. It calls the cluster
// only when a step is full.
func (m *Meter) Add(ctx context.Context, cost int64) error {
	m.adding.Lock()
	defer m.adding.Unlock()
	full, counted, err := m.countInStep(cost)
	if counted || err != nil {
		return err
	}
	charge := m.finish(full)
	if charge.Err != nil && !(isOutage(charge.Err) && m.mayGoOn(charge, cost)) {
		return charge.Err
	}
	return m.nextStep(m.client.bind(ctx, m.home), cost)
}

// mayGoOn reports whether to ask for another step although the last one met an outage.
func (m *Meter) mayGoOn(last Charge, cost int64) bool {
	q := m.client.charges
	if q.find(last.ID) == nil {
		return true
	}
	return !last.isUnsaved() && q.billLater != nil && q.room(last.Account, q.billLater(last.Account)) >= cost
}

// AddOverrun counts the cost of something that is already delivered, such as the usage that a model
// reports in its last chunk. It is charged even without money, after Close or in an outage. The
// error is a *PendingChargeError, or a refusal if a part stays uncharged. The other part is booked
// then, so never add the cost again.
func (m *Meter) AddOverrun(ctx context.Context, cost int64) error {
	m.mu.Lock()
	if err := m.check(cost); err != nil || cost == 0 {
		m.mu.Unlock()
		return err
	}
	step := m.step
	open := step != nil && !step.ended
	fits := open && cost <= step.limit-step.used
	if open {
		m.count(step, cost)
	} else {
		m.total += cost
	}
	m.mu.Unlock()

	var charge Charge
	switch q := m.client.charges; {
	case !open:
		record := newRecord(m.newHold(cost), m.template.GetHold().GetAccount(), holdNone)
		record.Amount = cost
		charge = q.firstTry(q.add(m.client.bind(ctx, m.home), record))
	case !fits:
		charge = m.finish(step)
	}
	if charge.Uncharged > 0 {
		return charge.Err
	}
	return nil
}

// Total returns the sum of the costs that were counted, in minor units.
func (m *Meter) Total() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.total
}

// Close charges what was counted, and releases the rest. An outage is not an error if the charge
// waits in the client's directory, and otherwise it is a *PendingChargeError. Every error is logged
// and passed to WithOnUncharged too, so you can defer it.
func (m *Meter) Close() error {
	m.mu.Lock()
	m.closed = true
	step := m.step
	m.mu.Unlock()
	charge := m.finish(step)
	isLeftToClose := m.client.charges.stopping.Err() != nil // Client.Close makes the last try, and reports a loss
	if charge.Pending && (isLeftToClose || isOutage(charge.Err) && !charge.isUnsaved()) {
		return nil
	}
	if charge.Pending && !charge.isUnsaved() { // that its last try was refused or not done says nothing about the next
		cause := charge.Err
		if errors.Is(cause, ErrRefused) {
			cause = errors.New(cause.Error())
		}
		return partlyAnswered([]*ballastv1.Operation{{Id: charge.ID}}, cause)
	}
	return charge.Err
}

var errMeterClosed = invalidf("meter", "it is closed: open a new one")

// countInStep counts a cost if the step has room for it. Otherwise it returns the step, or nil.
func (m *Meter) countInStep(cost int64) (full *meterStep, counted bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch err := m.check(cost); {
	case m.closed:
		return nil, false, errMeterClosed
	case m.client.charges.stopping.Err() != nil:
		return nil, false, &NotDoneError{Cause: ErrClosed}
	case err != nil || cost == 0:
		return nil, err == nil, err
	case m.step == nil || m.step.ended || cost > m.step.limit-m.step.used:
		return m.step, false, nil
	}
	m.count(m.step, cost)
	return nil, true, nil
}

// check needs mu.
func (m *Meter) check(cost int64) error {
	if cost > math.MaxInt64-m.total {
		return invalidf("cost", "%d, which takes the meter's total beyond 64 bits", cost)
	}
	return checkCost(cost)
}

// count needs mu.
func (m *Meter) count(step *meterStep, cost int64) {
	m.total += cost
	step.used += cost
	step.idle.Reset(m.timeout())
}

func (m *Meter) timeout() time.Duration { return time.Duration(m.template.GetHold().GetTimeout()) }

// finish charges a step, if there is one, and forgets it.
func (m *Meter) finish(step *meterStep) Charge {
	if step == nil {
		return Charge{}
	}
	charge := step.charge()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.step == step {
		m.step = nil
	}
	return charge
}

// nextStep holds a step, and counts its first cost.
func (m *Meter) nextStep(ctx context.Context, cost int64) error {
	hold, err := m.hold(ctx, max(cost, 1))
	if err != nil {
		return err
	}
	if m.home == nil {
		m.home = hold.home
	}
	done := make(chan struct{})
	step := &meterStep{limit: hold.amount, idle: time.NewTimer(m.timeout())}
	step.charge = sync.OnceValue(func() Charge {
		defer close(done)
		m.mu.Lock()
		step.ended = true
		m.mu.Unlock()
		return hold.end(hold.ctx, step.used)
	})
	watch := func() {
		select {
		case <-done:
		case <-step.idle.C:
		case <-m.client.charges.stopping.Done():
		}
		step.charge()
	}

	m.mu.Lock()
	switch {
	case m.closed:
		err = errMeterClosed
	case !m.client.charges.background(watch):
		err = &NotDoneError{Cause: ErrClosed}
	default:
		m.step = step
		m.count(step, cost)
	}
	m.mu.Unlock()
	if err != nil {
		step.charge()
	}
	return err
}

// hold holds a whole step, or what is left of the money if that is at least least.
func (m *Meter) hold(ctx context.Context, least int64) (*keptHold, error) {
	whole := max(m.template.GetHold().GetAmount(), least)
	op := m.newHold(whole)
	return m.client.admitOwnHold(ctx, op, least, func(ctx context.Context) (*ballastv1.Operation, error) {
		amount, err := m.withinCaps(ctx, least, whole)
		if err != nil {
			return op, err
		}
		for {
			op = m.newHold(amount)
			err := m.client.createHold(ctx, op)
			if less, possible := lowerAmount(err, least, amount); possible {
				amount = less
			} else if !errors.Is(err, ErrHoldExpired) { // a slow answer says nothing about the money
				return op, err
			}
		}
	})
}

// withinCaps lowers a step to what the account can spend. A hold that a cap refuses would use up
// the event cap_refused, although the customer can still go on.
func (m *Meter) withinCaps(ctx context.Context, least, whole int64) (int64, error) {
	if m.uncapped {
		return whole, nil
	}
	code := cmp.Or(m.template.GetCodeName(), strconv.FormatUint(uint64(m.template.GetCode()), 10))
	budget, err := m.client.GetBudgetFor(ctx, m.template.GetHold().GetAccount(), code)
	if isOutage(err) {
		return 0, &NotDoneError{Cause: err}
	}
	m.uncapped = !slices.ContainsFunc(budget.GetLevels(), hasCaps)
	if budget.GetSpendable() < least {
		return whole, nil // the hold's refusal says why
	}
	return min(whole, budget.GetSpendable()), nil
}

func hasCaps(a *ballastv1.Account) bool {
	return len(a.GetCaps())+len(a.GetCalendarCaps())+len(a.GetCodeCaps()) > 0
}

func (m *Meter) newHold(amount int64) *ballastv1.Operation {
	op := proto.CloneOf(m.template)
	op.Id, op.GetHold().Amount = opid.Meter+m.client.NewID(), amount
	return op
}

// lowerAmount returns the amount that a refusal would have allowed, and whether that is at least
// least and below asked.
func lowerAmount(err error, least, asked int64) (int64, bool) {
	refusal, refused := errors.AsType[*RefusedError](err)
	if !refused {
		return 0, false
	}
	return refusal.Available, least <= refusal.Available && refusal.Available < asked
}
