//go:build compat

package compat

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestChargesAfterStoredSteps goes on with a cluster in which 0.9.0's Go library has booked jobs in
// steps. Each job is sent again, as a charge and from that library's pending file, and is booked
// once. Customers pay in between, so a second booking would find money.
func TestChargesAfterStoredSteps(t *testing.T) {
	parallel(t)
	for name, first := range map[string]func(billing){"charges first": billing.sendCharges, "files first": billing.sendFiles} {
		t.Run(name, func(t *testing.T) {
			parallel(t)
			b := billing{v090.startStored(t, "steps.tar.xz", time.Date(2027, 1, 5, 16, 57, 39, 0, time.UTC))}
			b.raise()
			b.payIn(job.isBookedInSteps)
			first(b)
			b.check()

			b.payIn(func(job) bool { return true })
			b.passIDWindow()
			b.sendFiles()
			b.sendCharges()
			b.check()
		})
	}
}

// Each job has an account of its own, which began with these amounts.
const (
	jobBalance   = 1000
	jobDebtLimit = 200
)

type job struct {
	// hold says what had become of the job's hold of 5.00 when the work ended.
	hold string
	// state says whether the library has sent the job's steps. Every job has a pending file.
	state string
	cost  int64
}

func storedJobs() (jobs []job) {
	for _, hold := range []string{"open", "expired", "voided", "none", "billed-later"} {
		for _, cost := range []int64{300, 800, 1500} {
			jobs = append(jobs, job{hold, "in-steps", cost}, job{hold, "pending", cost})
		}
	}
	return jobs
}

func (j job) account() string { return fmt.Sprintf("%s.%s.%d", j.hold, j.state, j.cost) }
func (j job) id() string      { return "job." + j.account() }
func (j job) booked() int64   { return min(j.cost, jobBalance+jobDebtLimit) }

// isBookedInSteps is false for a voided hold, whose steps were refused.
func (j job) isBookedInSteps() bool { return j.state == "in-steps" && j.hold != "voided" }

func (j job) charge() *ballastv1.Operation {
	if j.hold == "none" {
		return client.NewCharge(j.account(), j.cost, client.ID(j.id()))
	}
	return client.NewCharge(j.account(), j.cost, client.WithHold(j.id()))
}

// billing is the cluster with those jobs.
type billing struct{ storedMember }

func (b billing) payIn(chosen func(job) bool) {
	b.t.Helper()
	for _, j := range storedJobs() {
		if chosen(j) {
			_, err := b.client.Credit(b.t.Context(), j.account(), jobBalance)
			must(b.t, err)
		}
	}
}

// sendCharges expects the same answer, whether steps or a charge have booked the job.
func (b billing) sendCharges() {
	b.t.Helper()
	for _, j := range storedJobs() {
		results, err := b.client.Submit(b.t.Context(), j.charge())
		must(b.t, err)
		r := results[0]
		if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED || r.GetAmount() != j.booked() || r.GetUncharged() != j.cost-j.booked() {
			b.t.Errorf("the charge of %s is answered with %v, want %d booked", j.id(), r, j.booked())
		}
	}
}

// sendFiles hands the pending files over to this tree's library. They name neither a cluster nor an
// address, so no client sends them by itself.
func (b billing) sendFiles() {
	b.t.Helper()
	files, err := filepath.Glob(filepath.Join(b.dir, "charges", "*.gocharge"))
	if len(files) != len(storedJobs()) {
		b.t.Fatalf("there are %d pending files: %v", len(files), err)
	}
	c := b.connect(client.WithoutChargesDir(), client.WithOnUncharged(func(client.Charge) {})) // check compares the losses
	defer func() { must(b.t, c.Close()) }()
	for _, file := range files {
		content, err := os.ReadFile(file)
		must(b.t, err)
		_, err = c.RepeatCharge(b.t.Context(), string(content)) // it fails if the charge stays pending
		must(b.t, err)
	}
}

// passIDWindow moves the clocks, and checks that the member forgets.
func (b billing) passIDWindow() {
	b.t.Helper()
	ctx := b.t.Context()
	isKnown := func() bool {
		operation, err := b.client.Operation(ctx, "refused")
		must(b.t, err)
		return operation.GetKnown()
	}
	if _, err := b.client.Debit(ctx, storedJobs()[0].account(), 100*jobBalance, client.ID("refused")); err == nil || !isKnown() {
		b.t.Fatalf("a debit beyond the balance is not remembered as refused: %v", err)
	}
	b.moveClocks(8 * 24 * time.Hour)
	b.awaitCondition("the refusal is forgotten", func() error {
		_, err := b.client.Credit(ctx, storedJobs()[0].account(), 1) // a member forgets while it applies operations
		if err == nil && isKnown() {
			return errors.New("it is known")
		}
		return err
	})
}

// check compares each job's cost with its entries. Only a charge's entry records what is uncharged.
func (b billing) check() {
	b.t.Helper()
	for _, j := range storedJobs() {
		var booked int64
		var uncharged *int64
		operations := map[string]bool{}
		for e, err := range b.client.Statement(b.t.Context(), j.account(), 0) {
			must(b.t, err)
			if e.GetDebitAccount() == j.account() {
				booked, uncharged = booked+e.GetAmount(), cmp.Or(uncharged, e.Uncharged)
				operations[e.GetOperationId()] = true
			}
		}
		switch {
		case len(operations) != 1 || booked != j.booked():
			b.t.Errorf("%s: %v have booked %d, want one operation and %d", j.id(), operations, booked, j.booked())
		case j.isBookedInSteps() != (uncharged == nil):
			b.t.Errorf("%s was booked by the wrong caller, as %v", j.id(), operations)
		case uncharged != nil && booked+*uncharged != j.cost:
			b.t.Errorf("%s: the entries have %d booked and %d uncharged", j.id(), booked, *uncharged)
		}
	}
}
