package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestDeliveredWorkIsChargedOnce(t *testing.T) {
	cluster := startReal(t)
	for name, test := range map[string]func(*customer){
		"a cost of 0 is free":                       zeroCost,
		"a repeated job does not run unpaid":        repeatedJob,
		"the debt limit covers a part":              aboveTheDebtLimit,
		"a hold is extended":                        extendedHold,
		"a hold expires in an outage":               expiredInAnOutage,
		"workers share a directory":                 sharedDirectory,
		"a full queue turns new work away":          fullQueue,
		"work is billed later up to a limit":        billedLater,
		"a hold of unknown outcome is charged once": unknownHolds,
		"a meter spends the last money":             meterRunsOut,
		"a meter that is left open charges":         meterLeftOpen,
		"a meter stops in an outage":                meterInAnOutage,
		"a meter does not run into a cap":           meterUnderACap,
		"a refund outlasts an outage":               refundInAnOutage,
		"closing sends a refund after its charge":   refundAtClose,
		"a refund is tried again at one instant":    refundAtOneInstant,
		"a charge on no disk returns an error":      withoutADirectory,
		"a directory that fails stops a meter":      directoryFails,
		"an idle meter reports its charge":          idleMeterWithoutADirectory,
		"money that goes back is named":             moneyGoesBack,
		"a busy account pays what was held":         busyAccount,
		"work under a voided hold is charged":       voidedByAnotherTry,
		"a reserved hold is captured":               reservedHold,
		"a refused charge releases its hold":        refusedCharge,
		"a named hold is charged after an outage":   namedHoldInAnOutage,
		"a reused id leaves another hold alone":     reusedID,
		"a cap of 0 lets running work pay":          suspended,
		"half a character costs no charge":          brokenUnicode,
	} {
		t.Run(name, func(t *testing.T) { test(newCustomer(t, cluster)) })
	}
}

func zeroCost(u *customer) {
	c := u.connect()
	hold := u.hold(c, 80)
	_, err := hold.Charge(u.Context(), -1)
	wantErr(u.T, err, client.ErrInvalid)
	u.charge(hold, 0)
	_, err = hold.Charge(u.Context(), 5)
	wantErr(u.T, err, client.ErrInvalid)
	_, err = c.Charge(u.Context(), u.account, 0)
	wantErr(u.T, err, nil)
	u.hold(c, 80).Close()
	wantErr(u.T, u.meter(c, 80).Close(), nil)
	u.settles(c, 0, 0)
}

func brokenUnicode(u *customer) {
	c, half := u.connect(), "😀"[:2]
	full := strings.Repeat("r", limits.Reference-len(half))
	for given, want := range map[string]string{"chat " + half: "chat \uFFFD", full + half: full} {
		charge, err := c.Charge(u.Context(), u.account, 1, client.WithReference(given))
		if err != nil || charge.Err != nil || charge.Reference != want {
			u.Errorf("%+v: %v", charge, err)
		}
	}
	_, err := c.Charge(u.Context(), u.account, 1, u.id(half))
	wantErr(u.T, err, client.ErrInvalid)
	_, err = c.StatementPage(u.Context(), u.account+half, client.Stretch{})
	wantErr(u.T, err, client.ErrInvalid)
	u.settles(c, 2, 0)
}

func repeatedJob(u *customer) {
	c := u.connect()
	u.hold(c, 10, u.id("failed")).Close()
	u.charge(u.hold(c, 10, u.id("done")), 7)
	for job, want := range map[string]error{"failed": client.ErrHoldVoided, "done": client.ErrHoldCaptured} {
		_, err := c.OpenHold(u.Context(), u.account, 10, u.id(job))
		wantErr(u.T, err, want)
	}
	u.settles(c, 7, 0)
}

func aboveTheDebtLimit(u *customer) {
	c := u.cluster.Client // it has no hook that would hide the end of the caller's context
	charge := u.charge(u.hold(c, 10, u.id(strings.Repeat("x", 219))), 170)
	wantErr(u.T, charge.Err, client.ErrInsufficientFunds)
	if charge.Uncharged != 20 || c.ChargeStats().Uncharged != 1 {
		u.Errorf("%+v, %+v", charge, c.ChargeStats())
	}
	_, err := c.OpenMeter(u.Context(), u.account, 1)
	wantErr(u.T, err, client.ErrInsufficientFunds)
	u.settles(c, 150, 0)
}

// Before each of the client's calls, another caller spends some of the account's last money.
func busyAccount(u *customer) {
	c := u.cluster.Connect(client.WithHook(func(ctx context.Context, _ client.Call, next func(context.Context) error) error {
		_, err := u.cluster.Client.Debit(ctx, u.account, 1, client.WithOverrun())
		return errors.Join(err, next(ctx))
	}))
	charge := u.charge(u.hold(c, 80), 200)
	known, err := u.cluster.Client.Operation(u.Context(), charge.ID+"/charge")
	wantErr(u.T, err, nil)
	if e := known.GetEntry(); e.GetUncharged() != charge.Uncharged || e.GetAmount()+e.GetExcess()+charge.Uncharged != 200 {
		u.Errorf("%+v has the entry %v", charge, e)
	}
	u.settles(c, 150, 0)
}

func voidedByAnotherTry(u *customer) {
	c := u.connect()
	hold := u.hold(c, 10, u.id("job"))
	u.hold(c, 10, u.id("job")).Close()
	u.charge(hold, 7)
	u.settles(c, 7, 0)
}

func reservedHold(u *customer) {
	c := u.connect()
	wantErr(u.T, u.charge(u.hold(c, 10, client.WithNoGrants()), 170).Err, client.ErrInsufficientFunds)
	u.settles(c, 150, 20)
}

func refusedCharge(u *customer) {
	c := u.connect()
	hold := u.hold(c, 10, u.id("job"))
	_, err := c.Debit(u.Context(), u.account, 1, u.id("job/charge"))
	wantErr(u.T, err, nil)
	wantErr(u.T, u.charge(hold, 7).Err, client.ErrConflict)
	u.settles(c, 1, 7)
}

func namedHoldInAnOutage(u *customer) {
	dir := u.TempDir()
	dead := u.connect(client.WithChargesDir(dir))
	hold, _, err := u.cluster.Client.Hold(u.Context(), u.account, 10, client.HoldTerms{})
	wantErr(u.T, err, nil)
	u.setDown(true)
	for _, cost := range []int64{0, 151} {
		if charge, err := dead.Charge(u.Context(), u.account, cost, client.WithHold(hold)); charge.Err == nil || charge.Pending != (cost > 0) {
			u.Fatalf("%+v, %v", charge, err)
		}
	}
	wantErr(u.T, dead.Close(), nil)
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	wantErr(u.T, os.Chtimes(files[0], time.Time{}, time.Now().Add(-time.Minute)), nil)
	u.setDown(false)
	u.settles(u.connect(client.WithChargesDir(dir)), 150, 1)
}

func reusedID(u *customer) {
	c, other := u.connect(client.WithBillLater(100)), newCustomer(u.T, u.cluster)
	hold, _, err := c.Hold(u.Context(), other.account, 10, client.HoldTerms{})
	wantErr(u.T, err, nil)
	u.setDown(true)
	u.charge(u.hold(c, 10, client.ID(hold)), 7)
	u.setDown(false)
	u.settles(c, 0, 7)
	_, err = c.CaptureAll(u.Context(), hold)
	wantErr(u.T, err, nil)
}

func extendedHold(u *customer) {
	c := u.connect()
	hold := u.hold(c, 10, client.WithHoldTimeout(time.Second))
	end := u.cluster.Advance(time.Second / 2).Add(time.Second)
	u.until("the hold is extended", func(ctx context.Context) error {
		record, err := c.GetHold(ctx, hold.ID())
		if record.GetExpires() != end.UnixNano() {
			return errors.Join(errors.New(record.String()), err)
		}
		return nil
	})
	u.charge(hold, 4)
	u.settles(c, 4, 0)
}

func expiredInAnOutage(u *customer) {
	c := u.connect()
	hold := u.hold(c, 10, u.id("sms"), client.WithCode(7))
	u.setDown(true)
	if charge := u.charge(hold, 8); !charge.Pending || c.ChargeStats().Oldest <= 0 {
		u.Errorf("%+v, %+v", charge, c.ChargeStats())
	}
	_, err := c.OpenHold(u.Context(), u.account, 10)
	wantErr(u.T, err, client.ErrUnavailable)
	_, err = c.OpenHold(u.Context(), u.account, 10, u.id("sms"))
	wantErr(u.T, err, client.ErrHoldCaptured)
	u.cluster.Advance(time.Hour)
	u.setDown(false)
	u.settles(c, 8, 0)
	late, err := c.Operation(u.Context(), hold.ID()+"/charge")
	if err != nil || late.GetEntry().GetChargedHold() != hold.ID() || late.GetEntry().GetCode() != 7 {
		u.Errorf("%v: %v", late, err)
	}
	_, err = c.Refund(u.Context(), hold.ID())
	wantErr(u.T, err, nil)
	u.settles(c, 0, 0)
}

func sharedDirectory(u *customer) {
	dir := filepath.Join(u.TempDir(), "charges")
	dead := u.connect(client.WithChargesDir(dir))
	hold := u.hold(dead, 10)
	u.setDown(true)
	u.charge(hold, 170)
	wantErr(u.T, dead.Close(), nil)
	damaged := filepath.Join(dir, "damaged.gocharge")
	wantErr(u.T, os.WriteFile(damaged, []byte("{"), 0o600), nil)
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	wantErr(u.T, err, nil)
	for _, file := range files {
		wantErr(u.T, os.Chtimes(file, time.Time{}, time.Now().Add(-time.Minute)), nil)
	}
	workers := []*client.Client{u.connect(client.WithChargesDir(dir)), u.connect(client.WithChargesDir(dir))}
	u.setDown(false)
	for _, c := range workers {
		u.settles(c, 150, 20)
	}
	if files, err = filepath.Glob(filepath.Join(dir, "*.gocharge")); len(files) != 1 || files[0] != damaged {
		u.Errorf("left are %q: %v", files, err)
	}
	if _, err := client.New([]string{u.cluster.Endpoints}, client.WithChargesDir(damaged)); err == nil {
		u.Error("a file was accepted as the directory")
	}
}

func fullQueue(u *customer) {
	c := u.connect(client.WithMaxPending(1), client.WithoutChargesDir())
	holds := []*client.OpenHold{u.hold(c, 10), u.hold(c, 10), u.hold(c, 10)}
	u.setDown(true)
	charge := func(hold *client.OpenHold, cost int64) {
		_, err := hold.Charge(u.Context(), cost)
		wantPending(u.T, err)
	}
	charge(holds[0], 1)
	charge(holds[1], 2)
	_, err := c.Charge(u.Context(), u.account, 8)
	wantErr(u.T, err, client.ErrQueueFull)
	wantErr(u.T, c.Close(), nil)
	charge(holds[2], 4)
	u.cluster.Advance(time.Hour)
	u.settles(c, 0, 0)
	if u.unsaved.Load() != 1+2+4 {
		u.Errorf("%d was reported, want each charge once", u.unsaved.Load())
	}
}

func billedLater(u *customer) {
	c := u.connect(client.WithBillLater(30))
	_, err := c.OpenHold(u.Context(), "nobody", 1)
	wantErr(u.T, err, client.ErrUnknownAccount)
	u.setDown(true)
	hold := u.hold(c, 20)
	_, err = c.OpenHold(u.Context(), u.account, 11)
	wantErr(u.T, err, client.ErrUnavailable)
	u.charge(hold, 5)
	meter := u.meter(c, 10)
	for range 25 {
		wantErr(u.T, meter.Add(u.Context(), 1), nil)
	}
	wantErr(u.T, meter.Add(u.Context(), 1), client.ErrUnavailable)
	wantErr(u.T, meter.Close(), nil)
	u.setDown(false)
	u.settles(c, 30, 0)
}

// unknownHolds starts work in an outage, under the ids of holds that the cluster has seen.
func unknownHolds(u *customer) {
	c := u.connect(client.WithBillLater(1000))
	_, err := c.Submit(u.Context(), client.NewHold(u.account, 10, client.HoldTerms{}, u.id("open")),
		client.NewHold(u.account, 500, client.HoldTerms{}, u.id("refused")))
	wantErr(u.T, err, nil)
	u.hold(c, 10, u.id("voided")).Close()
	u.setDown(true)
	for job, cost := range map[string]int64{"open": 1, "refused": 2, "voided": 4, "lost": 8} {
		u.charge(u.hold(c, 10, u.id(job)), cost)
	}
	u.setDown(false)
	u.settles(c, 15, 0)
	for _, job := range []string{"open", "refused", "voided", "lost"} {
		_, err = c.Refund(u.Context(), u.account+job)
		wantErr(u.T, err, nil)
	}
	u.settles(c, 0, 0)
}

func meterRunsOut(u *customer) {
	c := u.connect()
	meter := u.meter(c, 30)
	var delivered atomic.Int64
	var streams sync.WaitGroup
	for range 4 {
		streams.Go(func() {
			for meter.Add(u.Context(), 2) == nil {
				delivered.Add(2)
			}
		})
	}
	streams.Wait()
	wantErr(u.T, meter.AddOverrun(u.Context(), 40), nil)
	wantErr(u.T, meter.Close(), nil)
	wantErr(u.T, meter.Add(u.Context(), 1), client.ErrInvalid)
	wantErr(u.T, meter.AddOverrun(u.Context(), 15), client.ErrInsufficientFunds)
	if delivered.Load() != 100 || meter.Total() != 155 {
		u.Errorf("delivered %d, counted %d", delivered.Load(), meter.Total())
	}
	u.settles(c, 150, 5)
}

func meterLeftOpen(u *customer) {
	c := u.connect()
	wantErr(u.T, u.meter(c, 30, client.WithHoldTimeout(100*time.Millisecond)).Add(u.Context(), 3), nil)
	u.settles(c, 3, 0)
	closing := u.cluster.Connect()
	wantErr(u.T, u.meter(closing, 30).Add(u.Context(), 4), nil)
	wantErr(u.T, closing.Close(), nil)
	u.settles(closing, 7, 0)
}

func meterInAnOutage(u *customer) {
	c := u.connect()
	stopped, ended := u.meter(c, 10), u.meter(c, 10)
	u.setDown(true)
	wantErr(u.T, stopped.Add(u.Context(), 10), nil)
	wantErr(u.T, stopped.Add(u.Context(), 1), client.ErrUnavailable)
	wantErr(u.T, errors.Join(ended.AddOverrun(u.Context(), 120), ended.Close(), stopped.Close()), nil)
	u.setDown(false)
	u.settles(c, 130, 0)
}

func (u *customer) setCap(limit int64) {
	caps := client.Caps{Calendar: []client.CalendarCap{{Period: client.Day, Limit: limit}}}
	_, err := u.cluster.Client.SetCaps(u.Context(), u.account, caps)
	wantErr(u.T, err, nil)
}

func meterUnderACap(u *customer) {
	c := u.connect()
	u.setCap(15)
	meter := u.meter(c, 10)
	for range 15 {
		wantErr(u.T, meter.Add(u.Context(), 1), nil)
	}
	for entry, err := range c.Statement(u.Context(), u.account, 0) {
		if err != nil || entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED {
			u.Errorf("%v: %v", entry, err)
		}
	}
	wantErr(u.T, meter.Add(u.Context(), 1), client.ErrVelocityExceeded)
	u.settles(c, 15, 0)
}

func suspended(u *customer) {
	c := u.connect()
	meter := u.meter(c, 10)
	u.setCap(0)
	wantErr(u.T, meter.Add(u.Context(), 10), nil)
	wantErr(u.T, meter.Add(u.Context(), 1), client.ErrVelocityExceeded)
	u.settles(c, 10, 0)
}

// The refund is kept by a worker that dies, and reaches the cluster before its charge does.
func refundInAnOutage(u *customer) {
	dir, job := u.TempDir(), u.account+"job"
	dead := u.connect(client.WithChargesDir(dir))
	u.setDown(true)
	if refund, err := dead.QueueRefund(u.Context(), job, 10); err != nil || !refund.Pending || refund.RefundOf != job {
		u.Fatalf("%+v, %v", refund, err)
	}
	wantErr(u.T, dead.Close(), nil)
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	wantErr(u.T, os.Chtimes(files[0], time.Time{}, time.Now().Add(-6*time.Second)), nil)
	u.setDown(false)
	c := u.connect(client.WithChargesDir(dir))
	early, _ := c.QueueRefund(u.Context(), job, 20)
	wantErr(u.T, early.Err, client.ErrUnknownEntry)
	_, err := c.Charge(u.Context(), u.account, 70, u.id("job"))
	wantErr(u.T, err, nil)
	u.settles(c, 40, 0)
	if rest, _ := c.QueueRefund(u.Context(), job, 0); rest.Amount != 40 || rest.Err != nil {
		u.Errorf("%+v", rest)
	}
	_, err = c.QueueRefund(u.Context(), job, -1)
	wantErr(u.T, err, client.ErrInvalid)
}

// The client closes as soon as the outage is over, so its last round has charges and their refunds.
func refundAtClose(u *customer) {
	c := u.connect()
	u.setDown(true)
	for i := range 10 {
		job := fmt.Sprint("job", i)
		_, err := c.Charge(u.Context(), u.account, 5, u.id(job))
		wantErr(u.T, err, nil)
		_, err = c.QueueRefund(u.Context(), u.account+job, 4)
		wantErr(u.T, err, nil)
	}
	u.setDown(false)
	wantErr(u.T, c.Close(), nil)
	if stats := c.ChargeStats(); stats.Uncharged != 0 {
		u.Fatalf("%d refunds were given up", stats.Uncharged)
	}
	u.settles(c, 10, 0)
}

// A test clock gives the tries of a queued refund the same time, until somebody advances it.
func refundAtOneInstant(u *customer) {
	c := u.connect()
	hold := u.hold(c, 70, u.id("job"))
	try := func(want error) {
		known, err := c.Operation(u.Context(), hold.ID())
		wantErr(u.T, err, nil)
		now := client.WithIssuedAt(time.Unix(0, known.GetState().GetLogTime()))
		for range 2 {
			_, err := c.Refund(u.Context(), hold.ID(), u.id("refund"), client.WithRetryRefused(), now)
			wantErr(u.T, err, want)
		}
	}
	try(client.ErrUnknownEntry)
	u.cluster.Advance(time.Second)
	try(client.ErrUnknownEntry)
	u.charge(hold, 70)
	try(nil)
	u.settles(c, 0, 0)
}

func TestARefundEndsWhenItsChargeCannotArrive(t *testing.T) {
	slow.Test(t) // it waits twice for the grace period
	u := newCustomer(t, startReal(t))
	c := u.connect()
	u.hold(c, 10, u.id("voided")).Close()
	_, err := c.Debit(u.Context(), u.account, 999, u.id("refused"))
	wantErr(t, err, client.ErrInsufficientFunds)
	_, err = c.Submit(u.Context(), client.NewCharge("nobody", 1, client.WithHold(u.account+"unheld")))
	wantErr(t, err, nil)
	for _, job := range []string{"voided", "refused", "unheld", "unknown"} {
		if refund, _ := c.QueueRefund(u.Context(), u.account+job, 0); !refund.Pending {
			t.Fatalf("%+v", refund)
		}
	}
	waitFor := func(pending int) {
		u.until("refunds are given up", func(context.Context) error {
			if stats := c.ChargeStats(); stats.Pending != pending || stats.Uncharged != uint64(4-pending) {
				return fmt.Errorf("%+v", stats)
			}
			return nil
		})
	}
	waitFor(1)
	u.cluster.Advance(8 * 24 * time.Hour)
	waitFor(0)
	u.settles(c, 0, 0)
}

func moneyGoesBack(u *customer) {
	c, plan := u.connect(), client.Allowance{Amount: 1000, Every: client.FixedPeriod(365 * 24 * time.Hour)}
	_, err := c.SetAllowance(u.Context(), u.account, plan, client.WithPrice(200, ""))
	wantErr(u.T, err, nil)
	_, err = c.Debit(u.Context(), u.account, 600, u.id("job"))
	wantErr(u.T, err, nil)
	hold := u.hold(c, 400)
	_, err = c.EndAllowance(u.Context(), u.account, client.WithProrate())
	wantErr(u.T, err, nil)
	charge := u.charge(hold, 100)
	refund, err := c.QueueRefund(u.Context(), u.account+"job", 100)
	wantErr(u.T, err, nil)
	for want, got := range map[int64]client.Charge{60: charge, 20: refund} {
		if changes := got.Effect.GetChanges(); len(changes) != 1 || changes[0].GetRefund() != want {
			u.Errorf("want a refund of %d in %+v", want, got)
		}
	}
}
