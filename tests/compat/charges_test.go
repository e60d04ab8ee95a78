//go:build compat

package compat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func (r release) hasCharges() bool { return r.clusterVersion >= v0100.clusterVersion }

// TestChargesBesideOlderSteps: a library of 0.9.0 and the charge operation bill the same jobs, and
// each job is booked once. Customers pay in between, so a second booking would find money.
func TestChargesBesideOlderSteps(t *testing.T) {
	v090.requireLive(t)
	parallel(t)
	old, current := v090.programs(t), newPrograms()
	for name, commandIn := range driverCommands {
		t.Run(name, func(t *testing.T) {
			parallel(t)
			words := commandIn(t, v090.source(t))
			b := startBilling(t, old)
			b.workThroughOutage(words)
			b.member.SetProgram(current.ballastd())
			must(t, b.member.Start())
			b.setClockAhead(time.Hour)

			b.runSteps(b.inOrder(stepsBeforeRaise))
			if _, err := b.client.Submit(b.ctx(), b.jobs[0].operation()); !errors.Is(err, client.ErrInvalid) {
				t.Fatalf("a charge before the raise: %v", err)
			}
			b.raise()
			b.charge(b.inOrder(chargeFirst)...)
			b.payIn(b.inOrder(chargeFirst))
			b.race(b.inOrder(atOnce))
			b.runSteps(b.inOrder(stepsFirst, chargeFirst))
			b.payIn(b.where(func(j job) bool { return j.hold != voidedHold })) // the steps cannot book those
			b.charge(b.jobs...)
			b.check()

			b.payIn(b.jobs)
			b.passIDWindow()
			b.charge(b.where(func(j job) bool { return j.fromFile })...)
			for _, file := range b.files {
				b.library.inherit(file)
			}
			b.awaitPending(b.library, 0)
			b.charge(b.jobs...)
			b.check()
		})
	}
}

// Each job has an account of its own, with these amounts.
const (
	jobBalance   = 1000
	jobDebtLimit = 200
	jobEstimate  = 500
)

// What has become of a job's hold when the work ends.
const (
	openHold    = "open"
	expiredHold = "expired"
	voidedHold  = "voided"
	noHold      = "none"
	billedLater = "billed-later"
)

// The orders in which the library's steps and the charge operation arrive.
const (
	stepsBeforeRaise = "steps-before-raise"
	stepsFirst       = "steps-first"
	chargeFirst      = "charge-first"
	atOnce           = "at-once"
)

type job struct {
	hold, order string
	cost        int64
	// fromFile means that the library finds the job in a pending file, instead of finishing it.
	fromFile bool
}

func allJobs() (jobs []job) {
	for _, hold := range []string{openHold, expiredHold, voidedHold, noHold, billedLater} {
		for _, cost := range []int64{300, 800, 1500} {
			for _, order := range []string{stepsBeforeRaise, stepsFirst, chargeFirst} {
				jobs = append(jobs, job{hold, order, cost, false}, job{hold, order, cost, true})
			}
			jobs = append(jobs, job{hold, atOnce, cost, false})
		}
	}
	return jobs
}

func (j job) account() string { return fmt.Sprintf("%s.%s.%d.%t", j.hold, j.order, j.cost, j.fromFile) }
func (j job) id() string      { return "job." + j.account() }
func (j job) booked() int64   { return min(j.cost, jobBalance+jobDebtLimit) }

func (j job) begin() driverCall {
	c := driverCall{Call: "begin", Account: j.account(), Amount: amount.Format(jobEstimate, 2), ID: j.id(), Job: j.id(), Timeout: "24h"}
	if j.hold == expiredHold {
		c.Timeout = "30m"
	}
	return c
}

func (j job) finish() driverCall {
	if j.hold == noHold {
		return driverCall{Call: "charge", Account: j.account(), Amount: amount.Format(j.cost, 2), ID: j.id()}
	}
	return driverCall{Call: "finish", Account: j.account(), Amount: amount.Format(j.cost, 2), Job: j.id()}
}

func (j job) operation() *ballastv1.Operation {
	if j.hold == noHold {
		return client.NewCharge(j.account(), j.cost, client.ID(j.id()))
	}
	return client.NewCharge(j.account(), j.cost, client.WithHold(j.id()))
}

func mapJobs[T any](jobs []job, f func(job) T) (all []T) {
	for _, j := range jobs {
		all = append(all, f(j))
	}
	return all
}

// billing is a cluster of one member, and a released library that works on all jobs.
type billing struct {
	upgrade
	member  *testcluster.Member
	jobs    []job
	library *driver
	// files are what another process with the library has left of the same jobs.
	files map[string]pendingFile
}

func startBilling(t *testing.T, p programs) *billing {
	cluster := testcluster.Start(t, testcluster.Options{
		Members: 1, Program: p.ballastd(), HTTP: true, Config: map[string]string{"clock_step_limit": "240h"},
	})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	b := &billing{upgrade: upgrade{t: t, cluster: cluster, client: c}, member: cluster.Member(1), jobs: allJobs()}
	b.apply(client.NewCreateLedger("usd", "USD", 2))
	b.apply(mapJobs(b.jobs, func(j job) *ballastv1.Operation {
		return client.NewCreateAccount(j.account(), "usd", client.Limits{}, client.WithDebtLimit(jobDebtLimit))
	})...)
	b.payIn(b.jobs)
	return b
}

func (b *billing) where(keep func(job) bool) []job {
	return slices.DeleteFunc(slices.Clone(b.jobs), func(j job) bool { return !keep(j) })
}

func (b *billing) inOrder(orders ...string) []job {
	return b.where(func(j job) bool { return slices.Contains(orders, j.order) })
}

func (b *billing) withHold(holds ...string) []job {
	return b.where(func(j job) bool { return slices.Contains(holds, j.hold) })
}

func (b *billing) apply(ops ...*ballastv1.Operation) []*ballastv1.Result {
	b.t.Helper()
	results, err := b.client.Submit(b.ctx(), ops...)
	must(b.t, err)
	for i, r := range results {
		if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			b.t.Errorf("%v is answered with %v", ops[i], r)
		}
	}
	return results
}

func (b *billing) payIn(jobs []job) {
	b.t.Helper()
	b.apply(mapJobs(jobs, func(j job) *ballastv1.Operation { return client.NewCredit(j.account(), jobBalance) })...)
}

func (b *billing) wantDone(answers []driverAnswer) {
	b.t.Helper()
	for _, a := range answers {
		if a.Outcome != "done" {
			b.t.Fatalf("the library answers %+v", a)
		}
	}
}

// workThroughOutage has two processes begin every job, and stops the member meanwhile. One process
// finishes the jobs and is killed. The other is still working.
func (b *billing) workThroughOutage(words []string) {
	b.library = startDriver(b.t, words, b.member)
	killed := startDriver(b.t, words, b.member)
	begin := func(jobs []job) {
		calls := mapJobs(jobs, job.begin)
		first, second := b.library.send(calls...), killed.send(calls...)
		b.wantDone(append(first(), second()...))
	}
	begin(b.withHold(openHold, expiredHold, voidedHold))
	b.apply(mapJobs(b.withHold(voidedHold), func(j job) *ballastv1.Operation { return client.NewVoidHold(j.id()) })...)
	must(b.t, b.member.Stop(b.ctx()))
	begin(b.withHold(billedLater))
	killed.send(mapJobs(b.jobs, job.finish)...)
	b.awaitPending(killed, len(b.jobs))
	killed.kill()
	b.files = killed.pendingFiles()
}

func (b *billing) awaitPending(d *driver, want int) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), fmt.Sprint(want, " charges are pending"), func(context.Context) error {
		if got := len(d.pendingFiles()); got != want {
			return fmt.Errorf("there are %d files", got)
		}
		return nil
	}))
}

// runSteps has the library book jobs.
func (b *billing) runSteps(jobs []job) {
	b.t.Helper()
	var calls []driverCall
	for _, j := range jobs {
		if j.fromFile {
			b.library.inherit(b.files[j.id()])
		} else {
			calls = append(calls, j.finish())
		}
	}
	b.wantDone(b.library.send(calls...)())
	b.awaitPending(b.library, 0)
}

// charge sends the charge operation of jobs. Its answer is the same whoever has booked the job.
func (b *billing) charge(jobs ...job) {
	b.t.Helper()
	for i, r := range b.apply(mapJobs(jobs, job.operation)...) {
		if j := jobs[i]; r.GetAmount() != j.booked() || r.GetUncharged() != j.cost-j.booked() {
			b.t.Errorf("the charge of %s is answered with %v, want %d booked", j.id(), r, j.booked())
		}
	}
}

// race has the library finish each job while its charge is sent. The charge's delay follows the
// time that the library takes, so either may come first on any machine.
func (b *billing) race(jobs []job) {
	b.t.Helper()
	took := time.Millisecond
	for _, j := range jobs {
		began, sent := time.Now(), make(chan error, 1)
		time.AfterFunc(rand.N(took*3/2), func() {
			_, err := b.client.Atomic(b.t.Context(), j.operation())
			sent <- err
		})
		b.wantDone(b.library.send(j.finish())())
		took = time.Since(began)
		must(b.t, <-sent)
	}
}

func (b *billing) setClockAhead(by time.Duration) {
	b.t.Helper()
	want := time.Now().Add(by)
	must(b.t, b.member.SetFaults(faults.Faults{ClockOffset: by}))
	account := b.jobs[0].account()
	must(b.t, testcluster.Until(b.ctx(), "log time follows the clock", func(ctx context.Context) error {
		_, err := b.client.Submit(ctx, client.NewCredit(account, 1))
		if err == nil && b.client.Now().Before(want) {
			return fmt.Errorf("it is %v", b.client.Now())
		}
		return err
	}))
	// The Go library learns the cluster's time from an answer, even from TOO_OLD.
	b.library.send(driverCall{Call: "credit", Account: account, Amount: "0.01"})()
}

// passIDWindow moves the member's clock, and checks that the member forgets.
func (b *billing) passIDWindow() {
	b.t.Helper()
	_, err := b.client.Debit(b.ctx(), b.jobs[0].account(), 100*jobBalance, client.ID("refused"))
	if !errors.Is(err, client.ErrInsufficientFunds) {
		b.t.Fatalf("a debit beyond the balance: %v", err)
	}
	b.setClockAhead(8 * 24 * time.Hour)
	if known, err := b.client.Operation(b.ctx(), "refused"); err != nil || known.GetKnown() {
		b.t.Fatalf("after the id window, a refusal is known as %v: %v", known, err)
	}
}

// check compares each job's cost with its entries, and with the losses that the library reported.
func (b *billing) check() {
	b.t.Helper()
	stats := b.library.send(mapJobs(b.jobs, func(j job) driverCall { return driverCall{Call: "stats", Account: j.account()} })...)()
	byCharge := map[string]int{}
	for i, j := range b.jobs {
		var booked int64
		var uncharged *int64
		operations := map[string]bool{}
		for e, err := range b.client.Statement(b.ctx(), j.account(), 0) {
			must(b.t, err)
			if e.GetDebitAccount() == j.account() {
				booked, uncharged = booked+e.GetAmount(), cmp.Or(uncharged, e.Uncharged)
				operations[e.GetOperationId()] = true
			}
		}
		if len(operations) != 1 || booked != j.booked() {
			b.t.Errorf("%s: %v have booked %d, want one operation and %d", j.id(), operations, booked, j.booked())
		}
		if uncharged != nil {
			byCharge[j.order]++
		}
		wantCharge := j.order == chargeFirst || j.hold == voidedHold
		switch {
		case j.order != atOnce && wantCharge != (uncharged != nil):
			b.t.Errorf("%s was booked by the second caller, as %v", j.id(), operations)
		case uncharged != nil && booked+*uncharged != j.cost:
			b.t.Errorf("%s: the entries have %d booked and %d uncharged", j.id(), booked, *uncharged)
		}
		// The library may report too large a loss, but only if one of its steps was refused.
		lost, err := amount.Parse(stats[i].Uncharged, 2)
		must(b.t, err)
		refused := j.booked() < j.cost || j.hold == voidedHold && j.order != chargeFirst
		if lost < j.cost-booked || lost > 0 && !refused {
			b.t.Errorf("%s: %d is booked, and the library has reported a loss of %d", j.id(), booked, lost)
		}
	}
	b.t.Logf("of %d jobs, the charge operation has booked %v", len(b.jobs), byCharge)
}
