package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// call is a line of the input.
type call struct {
	N                         int
	Call, Job, Account, ID    string
	Amount, Capture, Hold     string
	Reference, Timeout, Until string
	Request                   string
	Overrun                   bool
	Code                      uint32
	NoGrants                  bool      `json:"no_grants"`
	EventTime                 time.Time `json:"event_time"`
	PageSize                  uint32    `json:"page_size"`
}

func (c call) options() []client.OpOption {
	options := []client.OpOption{client.WithReference(c.Reference)}
	if c.ID != "" {
		options = append(options, client.ID(c.ID))
	}
	if c.Timeout != "" {
		options = append(options, client.WithHoldTimeout(must(time.ParseDuration(c.Timeout))))
	}
	if c.Hold != "" {
		options = append(options, client.WithHold(c.Hold))
	}
	if c.Code != 0 {
		options = append(options, client.WithCode(c.Code))
	}
	if c.NoGrants {
		options = append(options, client.WithNoGrants())
	}
	if !c.EventTime.IsZero() {
		options = append(options, client.WithEventTime(c.EventTime))
	}
	return options
}

func (d *driver) do(ctx context.Context, c call, a answer) (err error) {
	job, _ := d.jobs.Load(c.Job)
	switch c.Call {
	case "debit":
		return d.change(ctx, client.NewDebit(c.Account, units(c.Amount), c.options()...), a)
	case "credit":
		return d.change(ctx, client.NewCredit(c.Account, units(c.Amount), c.options()...), a)
	case "hold":
		return d.holdAndCapture(ctx, c, a)
	case "balance":
		account, err := d.client.Account(ctx, c.Account)
		a["available"] = text(account.GetAvailable())
		return err
	case "statement":
		a["sequences"], err = d.statement(ctx, c)
	case "watch":
		a["sequences"], err = d.watch(ctx, c)
	case "meter":
		job, err = d.client.OpenMeter(ctx, c.Account, units(c.Amount), c.options()...)
		d.jobs.Store(c.Job, job)
	case "add":
		if c.Overrun {
			return job.(*client.Meter).AddOverrun(ctx, units(c.Amount))
		}
		return job.(*client.Meter).Add(ctx, units(c.Amount))
	case "close":
		a["total"] = text(job.(*client.Meter).Total())
		return job.(*client.Meter).Close()
	case "begin":
		job, err = d.client.OpenHold(ctx, c.Account, units(c.Amount), c.options()...)
		d.jobs.Store(c.Job, job)
	case "finish":
		defer job.(*client.OpenHold).Close()
		return a.charged(job.(*client.OpenHold).Charge(ctx, units(c.Amount)))
	case "charge":
		return a.charged(d.client.Charge(ctx, c.Account, units(c.Amount), c.options()...))
	case "retry":
		return d.change(ctx, client.NewCharge(c.Account, units(c.Amount), client.ID(c.ID), client.WithRetryRefused()), a)
	case "loss":
		last, _ := d.losses.Load(c.Account)
		loss := last.(client.Charge)
		a["request"], a["message"] = loss.Request, fmt.Sprintf("%s %d %s", loss.Hold, loss.Code, loss.EventTime.Format(time.DateOnly))
	case "refund":
		return a.charged(d.client.QueueRefund(ctx, c.ID, 0))
	case "repeat":
		return a.charged(d.client.RepeatCharge(ctx, c.Request))
	case "stats":
		a["queued"] = d.client.ChargeStats().Pending
		a["uncharged"], a["traced"] = text(d.count(d.uncharged, c.Account, 0)), d.count(d.traced, c.Account, 0)
	default:
		return fmt.Errorf("unknown call %q", c.Call)
	}
	return err
}

func (a answer) charged(charge client.Charge, err error) error {
	a["pending"], a["uncharged"] = charge.Pending, text(charge.Uncharged)
	a.name(charge.Err)
	return err
}

func (d *driver) change(ctx context.Context, op *ballastv1.Operation, a answer) error {
	results, err := d.client.Atomic(ctx, op)
	if err == nil {
		a["id"], a["available"] = op.GetId(), text(results[0].GetAvailable())
	}
	return err
}

func (d *driver) holdAndCapture(ctx context.Context, c call, a answer) error {
	hold, err := d.client.OpenHold(ctx, c.Account, units(c.Amount), append(c.options(), client.WithReference(""))...)
	if err != nil {
		return err
	}
	defer hold.Close()
	if c.Capture == "" {
		return nil
	}
	return d.change(ctx, client.NewCapture(hold.ID(), units(c.Capture), client.WithReference(c.Reference)), a)
}

func (d *driver) statement(ctx context.Context, c call) (sequences []uint64, err error) {
	for entry, err := range d.client.Statement(ctx, c.Account, 0, client.WithPageSize(cmp.Or(c.PageSize, 100))) {
		if err != nil {
			return nil, err
		}
		sequences = append(sequences, entry.GetSequence())
	}
	return sequences, nil
}

func (d *driver) watch(ctx context.Context, c call) (sequences []uint64, err error) {
	for part, err := range d.client.Watch(ctx, client.WithFilter(&ballastv1.WatchFilter{Accounts: []string{c.Account}})) {
		if err != nil {
			return nil, err
		}
		for _, entry := range part.GetEntries() {
			sequences = append(sequences, entry.GetSequence())
			if entry.GetReference() == c.Until {
				return sequences, nil
			}
		}
	}
	return sequences, nil
}
