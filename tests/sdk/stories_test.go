package sdk

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// A hold with one of these timeouts expires in the outage, or outlasts it.
const (
	expires = "1h"
	lasts   = "24h"
)

// longestName returns a name whose id has no room for a suffix.
func (p *play) longestName() string { return strings.Repeat("n", 255-len(p.id(""))) }

// stories is the one list of what every library must do about charges.
var stories = []story{
	{
		name: "a meter holds a step at a time", needsQueue: true, posted: "0.63",
		before: func(p *play) {
			p.expect(call{Call: "meter", Amount: "0.10", Timeout: lasts, Reference: "chat-7", Code: 5}, done)
			p.books(1_00, 10)
			for range 4 {
				p.add("0.03", done)
			}
			p.books(91, 10)
			p.add("0.25", done) // more than a step
			p.books(88, 25)
			p.close("0.37")
			p.books(63, 0)
			for entry, err := range p.shop.operator.History(p.t.Context(), p.account, client.Stretch{}) {
				must(p.t, err)
				if entry.GetHold() != nil && entry.GetKind() != ballastv1.EntryKind_ENTRY_KIND_HOLD_EXTENDED {
					p.equal("the reference and the code", fmt.Sprint(entry.GetReference(), " ", entry.GetCode()), "chat-7 5")
				}
			}
			p.equal("a later cost finds the meter closed", strings.Contains(p.add("0.01", notDone, "crash").Message, "closed"), true)
		},
	},
	{
		name: "a meter spends the last money", needsQueue: true, posted: "0.00",
		before: func(p *play) {
			p.meter("0.40", lasts, done)
			for range 33 {
				p.add("0.03", done)
			}
			p.blames(p.add("0.03", refused), "InsufficientFundsError")
			p.close("0.99")
			p.books(1, 0)
			p.meter("0.40", lasts, done)
			p.add("0.01", done)
			p.blames(p.add("0.01", refused), "InsufficientFundsError")
			p.blames(p.meter("0.40", lasts, refused), "InsufficientFundsError")
		},
	},
	{
		name: "a meter charges although its hold has expired", needsQueue: true, posted: "0.60",
		before: func(p *play) {
			p.meter("0.50", expires, done)
			p.add("0.40", done)
		},
		after: func(p *play) { p.close("0.40") },
	},
	{
		name: "a meter's steps are no duplicates", needsQueue: true, posted: "0.65",
		before: func(p *play) {
			p.meter("0.10", lasts, done)
			for range 7 {
				p.add("0.05", done)
			}
			p.close("0.35")
			p.equal("captures", p.entries(ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED), 4)
			account, err := p.shop.operator.Account(p.t.Context(), p.account)
			must(p.t, err)
			page, err := activity.Read(p.t.Context(), p.shop.operator, account, activity.Range{Limit: 50})
			must(p.t, err)
			for _, event := range page.Events {
				p.equal("the entry that it repeats", int(event.TwiceOf), 0)
			}
		},
	},
	{
		name: "a final cost above the balance", needsQueue: true, posted: "-0.25",
		before: func(p *play) {
			p.meter("0.10", lasts, done)
			p.add("0.05", done)
			p.overrun("1.20", done)
			p.add("0.01", refused)
			p.meter("0.10", lasts, refused)
		},
	},
	{
		name: "a final cost above the debt limit", needsQueue: true, posted: "-0.50", uncharged: "0.55",
		before: func(p *play) {
			p.meter("0.10", lasts, done)
			p.add("0.05", done)
			p.overrun("2.00", refused)
			p.meter("0.10", lasts, refused)
		},
	},
	{
		name: "a final cost after the end", needsQueue: true, posted: "0.70",
		before: func(p *play) {
			p.meter("0.10", lasts, done)
			p.close("0.00")
			p.overrun("0.30", done)
		},
	},
	{
		name: "a cap reports only a real refusal", needsQueue: true, posted: "0.75",
		before: func(p *play) {
			p.operate(p.shop.operator.SetVelocity(p.t.Context(), p.account, []client.Cap{{Limit: 25, Window: 24 * time.Hour}}))
			p.meter("0.20", lasts, done)
			for range 5 {
				p.add("0.05", done)
			}
			p.equal("reports while the stream runs", p.entries(ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED), 0)
			p.blames(p.add("0.05", refused), "VelocityExceededError")
			p.equal("reports at its end", p.entries(ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED), 1)
		},
	},
	{
		name: "a cost of 0 is free, and a job runs once", posted: "0.40",
		before: func(p *play) {
			p.begin("free", "0.50", lasts, done)
			p.finish("free", "0.00", done)
			p.charge("nothing", "0.00", done)
			p.begin("job", "0.50", lasts, done)
			p.finish("job", "0.60", done)
			p.begin("job", "0.50", lasts, refused)
		},
	},
	{
		name: "a capture takes a part of the hold, all of it, or an overrun", needsCapture: true, posted: "0.74",
		before: func(p *play) {
			for _, job := range []string{"part", "all", "more"} {
				p.begin(job, "0.10", lasts, done)
				p.blames(p.expect(call{Call: "capture", Job: job, Amount: "0.12"}, refused), "ExceedsHoldError")
			}
			p.books(1_00, 30)
			p.equal("available", p.expect(call{Call: "capture", Job: "part", Amount: "0.04"}, done).Available, "0.76")
			p.equal("available", p.expect(call{Call: "capture", Job: "all"}, done).Available, "0.76")
			p.equal("available", p.expect(call{Call: "capture", Job: "more", Amount: "0.12", Overrun: true}, done).Available, "0.74")
			p.expect(call{Call: "leave", Job: "part"}, done)
			p.blames(p.begin("part", "0.10", lasts, refused), "HoldCapturedError")
			p.blames(p.begin("dear", "0.75", lasts, refused), "InsufficientFundsError")
		},
	},
	{
		name: "a capture that has failed is left to its caller", needsCapture: true, posted: "1.00",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		during: func(p *play) {
			p.expect(call{Call: "capture", Job: "job", Amount: "0.60", Overrun: true}, notDone, unknown)
		},
		after: func(p *play) {
			p.expect(call{Call: "leave", Job: "job"}, done)
			p.worker.awaitEmptyQueue(p.t)
		},
	},
	{
		name: "only a charge replaces an expired hold", needsCapture: true, posted: "0.60",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		after: func(p *play) {
			p.blames(p.expect(call{Call: "capture", Job: "job", Amount: "0.40", Overrun: true}, refused), "HoldExpiredError")
			p.finish("job", "0.40", done)
		},
	},
	{
		name: "a repeat finds what the first run has booked", posted: "0.20", uncharged: "0.80",
		before: func(p *play) {
			repeat := func(job, suffix string, booked int64, reference, outcome string) {
				asStored := func(op *ballastv1.Operation) { op.Id, op.Restored = p.id(job+suffix), true } // a new part is refused
				p.operate(p.shop.operator.Debit(p.t.Context(), p.account, booked, asStored, client.WithOverrun(), client.WithReference(reference)))
				p.equal(job+" has an error", p.charge(job, "0.30", outcome).Error != "", outcome != done)
			}
			repeat("partial", "/part2", 10, "", "0.20 uncharged")
			repeat("whole", "/late", 30, "", done)
			repeat("too-large", "/part1", 30, "", "0.30 uncharged") // a part is less than its charge
			repeat("unrelated", "/part1", 10, "other work", "0.30 uncharged")
		},
	},
	{
		name: "a charge is traced, and booked once", posted: "0.80",
		before: func(p *play) {
			p.charge("sms", "0.20", done)
			p.charge("sms", "0.20", done)
			p.equal("traced calls", p.stats().Traced, 2)
		},
	},
	{
		name: "a charge has the event time and the code of its work", posted: "0.40",
		before: func(p *play) {
			when := time.Date(2026, 12, 30, 0, 0, 0, 0, time.UTC)
			text := when.Format(time.RFC3339)
			p.expect(call{Call: "begin", Job: "job", ID: p.id("job"), Amount: "0.50", Timeout: lasts, Code: 7, EventTime: text}, done)
			p.finish("job", "0.30", done)
			p.holdElsewhere("other", 50, time.Hour)
			p.expect(call{Call: "charge", Hold: p.id("other"), Amount: "0.20", Code: 7, EventTime: text}, done)
			p.expect(call{Call: "charge", ID: p.id("sms"), Amount: "0.10", Code: 7, EventTime: text}, done)
			for _, name := range []string{"job/charge", "other/charge", "sms"} {
				p.equal("the event time of "+name, int(p.entry(name).GetEventTime()), int(when.UnixNano()))
				p.equal("the code of "+name, int(p.entry(name).GetCode()), 7)
			}
		},
	},
	{
		name: "another process ends a job above the debt limit", posted: "-0.50", uncharged: "0.02",
		before: func(p *play) {
			p.holdElsewhere("job", 80, time.Hour)
			for range 2 { // each run reports the loss
				p.blames(p.chargeHold("job", "1.51", "0.01 uncharged"), "InsufficientFundsError")
			}
		},
	},
	{
		name: "another process ends jobs whose holds have expired or never came", directory: true, posted: "0.50",
		before: func(p *play) { p.holdElsewhere("job", 80, time.Hour) },
		during: func(p *play) { p.chargeHold("job", "0.30", pending) },
		after: func(p *play) {
			p.chargeHold("job", "0.30", done)
			p.chargeHold("unheld", "0.20", done)
			p.equal("found", p.found("job")+p.found("unheld"), 50)
		},
	},
	{
		name: "a try that costs 0 voids the hold, and another try still charges", posted: "0.70",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.chargeHold("job", "0.00", done)
			p.shop.awaitBalance(p.t, p.account, "1.00")
			p.finish("job", "0.30", done)
		},
	},
	{
		name: "another process ends free jobs", posted: "1.00",
		before: func(p *play) {
			p.holdElsewhere("job", 80, 24*time.Hour)
			for _, job := range []string{"job", "job", "unheld"} {
				p.blames(p.chargeHold(job, "0.00", done), "")
			}
		},
	},
	{
		name: "a charge leaves a hold in parts and another account's hold alone", posted: "1.00", uncharged: "0.50",
		before: func(p *play) {
			p.shop.open(p.t, p.id("other"), "usd", 1_00, 0)
			_, err := p.shop.operator.Atomic(p.t.Context(),
				client.NewHold(p.account, 50, client.HoldTerms{Timeout: time.Hour, InParts: true}, client.ID(p.id("parts"))),
				client.NewHold(p.id("other"), 50, client.HoldTerms{Timeout: time.Hour}, client.ID(p.id("theirs"))))
			must(p.t, err)
			for _, job := range []string{"parts", "theirs"} {
				p.chargeHold(job, "0.25", "0.25 uncharged")
				hold, err := p.shop.operator.GetHold(p.t.Context(), p.id(job))
				must(p.t, err)
				p.equal("what remains of "+job, int(hold.GetRemaining()), 50)
			}
		},
	},
	{
		name: "the books record what is uncharged, and the id is used up", posted: "8.50", uncharged: "0.80",
		before: func(p *play) {
			p.charge("part", "2.00", "0.50 uncharged")
			p.charge("none", "0.30", "0.30 uncharged")
			p.equal("uncharged of a part", int(p.entry("part").GetUncharged()), 50)
			p.equal("uncharged of nothing", int(p.entry("none").GetUncharged()), 30)
			p.operate(p.shop.operator.Credit(p.t.Context(), p.account, 9_00))
			_, err := p.shop.operator.Debit(p.t.Context(), p.account, 2_00, client.ID(p.id("part")))
			if !errors.Is(err, client.ErrConflict) {
				p.t.Errorf("a debit under the charge's id: got %v, want a conflict", err)
			}
		},
	},
	{
		name: "a cost with too many decimal places books nothing", needsDecimals: true, posted: "0.39",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.blames(p.expect(call{Call: "finish", Job: "job", Amount: "0.309"}, notDone), "InvalidRequestError")
			p.blames(p.chargeHold("job", "2.001", notDone), "InvalidRequestError")
			p.books(1_00, 50)
			p.finish("job", "0.31", done)
			p.blames(p.charge("sms", "0.205", notDone), "InvalidRequestError")
			p.charge("tiny-sms", "0.002", notDone)
			p.books(69, 0)
			p.charge("sms", "0.20", done)
			p.charge("zeros", "0.1000", done)
		},
	},
	{
		name: "a pending cost with too many decimal places books its whole units", needsDecimals: true, needsQueue: true, directory: true,
		posted: "0.90", uncharged: "0.005",
		during: func(p *play) { p.charge("sms", "0.105", pending) },
	},
	{
		name: "a pending charge whose error leaves its block is sent no more", needsBlock: true, posted: "1.00",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		during: func(p *play) {
			p.blames(p.expect(call{Call: "finish", Job: "job", Amount: "0.40", Escapes: true}, pending), "PendingChargeError")
		},
	},
	{
		name: "with a directory, a pending charge raises nothing in its block", needsQueue: true, directory: true, posted: "0.60",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		during: func(p *play) {
			p.equal("the outcome", p.expect(call{Call: "finish", Job: "job", Amount: "0.40", Escapes: true}, pending).Outcome, done)
		},
	},
	{
		name: "a cost is rounded as its program says", needsRounding: true, directory: true, posted: "0.37",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.expect(call{Call: "finish", Job: "job", Amount: "0.301", Rounding: "up"}, done)
			p.expect(call{Call: "charge", Amount: "0.109", Rounding: "down"}, done)
			p.expect(call{Call: "charge", Amount: "0.009", Rounding: "down"}, done)
			p.expect(call{Call: "charge", Amount: "0.200", Rounding: "up"}, done)
			p.expect(call{Call: "charge", Amount: "0.200", Rounding: "nearest"}, "crash")
			p.books(39, 0)
		},
		during: func(p *play) {
			p.expect(call{Call: "charge", Amount: "0.011", Rounding: "up"}, pending)
			p.worker.kill(p.t)
			p.worker = p.start()
		},
	},
	{
		name: "a capture of an outage is one capture or one debit", needsCapture: true, env: []string{"DRIVER_BILL_LATER=9.00"},
		posted: "0.85", uncharged: "2.00",
		before: func(p *play) {
			p.begin("open", "0.20", lasts, done)
			p.begin("expired", "0.20", expires, done)
			p.begin("refused", "9.99", lasts, refused)
			p.worker.kill(p.t)
			p.worker = p.start()
		},
		during: func(p *play) {
			for job, cost := range map[string]string{"open": "0.01", "expired": "0.02", "refused": "0.04", "unheld": "0.08", "dear": "2.00"} {
				p.begin(job, "0.20", lasts, done)
				p.expect(call{Call: "capture", Job: job, Amount: cost}, unknown)
			}
		},
	},
	{
		name: "a frozen account pays only for work with a hold", posted: "0.70", uncharged: "0.10",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.operate(p.shop.operator.SetFrozen(p.t.Context(), p.account, client.DebitsFrozen))
			p.finish("job", "0.30", done)
			p.charge("sms", "0.10", "0.10 uncharged")
		},
	},
	{
		name: "a suspended account pays for its running work", posted: "0.60",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.operate(p.shop.operator.SetFrozen(p.t.Context(), p.account, client.Suspended))
			p.blames(p.begin("next", "0.10", lasts, refused), "AccountFrozenError")
			p.finish("job", "0.30", done)
			p.charge("sms", "0.10", done)
		},
	},
	{
		name: "an outage refuses new work", needsQueue: true, posted: "1.00",
		during: func(p *play) { p.meter("0.10", lasts, notDone) },
	},
	{
		name: "a stream ends during an outage", directory: true, needsQueue: true, posted: "0.60",
		before: func(p *play) {
			p.meter("0.50", lasts, done)
			p.add("0.40", done)
		},
		during: func(p *play) { p.close("0.40") },
		after:  func(p *play) { p.equal("captures", p.entries(ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED), 1) },
	},
	{
		name: "without a directory, the end of a stream is an error", needsQueue: true, posted: "0.60",
		before: func(p *play) {
			p.meter("0.50", lasts, done)
			p.add("0.40", done)
		},
		during: func(p *play) { p.blames(p.expect(call{Call: "close"}, pending), "PendingChargeError") },
	},
	{
		name: "an outage stops a stream, whose hold expires", needsQueue: true, posted: "0.60",
		before: func(p *play) { p.meter("0.50", expires, done) },
		during: func(p *play) {
			p.add("0.40", done)
			p.add("0.40", pending)
		},
		after: func(p *play) { p.equal("found by the reference", p.found("stream"), 40) },
	},
	{
		name: "the caller's id finds a late charge", needsQueue: true, posted: "0.70",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		during: func(p *play) {
			p.finish("job", "0.30", pending)
			p.begin("job", "0.50", expires, refused)
		},
		after: func(p *play) { p.equal("found", p.found("job"), 30) },
	},
	{
		name: "a late charge with a long id is above the debt limit", posted: "-0.50", uncharged: "0.50",
		before: func(p *play) { p.begin(p.longestName(), "0.50", expires, done) },
		during: func(p *play) { p.finish(p.longestName(), "2.00", pending) },
		after:  func(p *play) { p.equal("found", p.found(p.longestName()), 1_50) },
	},
	{
		name: "a full queue refuses only new work", env: []string{"DRIVER_MAX_PENDING=1", "DRIVER_BILL_LATER=5.00"}, posted: "0.70",
		during: func(p *play) {
			p.begin("running", "0.50", lasts, done)
			p.charge("first", "0.10", pending)
			p.charge("second", "0.10", notDone)
			p.begin("new", "0.10", lasts, notDone)
			p.finish("running", "0.20", pending)
			p.equal("pending charges", p.stats().Queued, 2)
		},
	},
	{
		name: "a pending id is used for another cost", env: []string{"DRIVER_BILL_LATER=5.00"}, posted: "0.90", uncharged: "0.20",
		during: func(p *play) {
			p.charge("sms", "0.10", pending)
			p.charge("sms", "0.10", pending)
			p.charge("sms", "0.20", "0.20 uncharged")
		},
	},
	{
		name: "a paid job that runs again in an outage is no loss", env: []string{"DRIVER_BILL_LATER=5.00"}, posted: "0.70",
		before: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.finish("job", "0.30", done)
		},
		during: func(p *play) {
			p.begin("job", "0.50", lasts, done)
			p.finish("job", "0.30", pending)
		},
	},
	{
		name: "two workers take over from a killed one", directory: true, needsQueue: true, posted: "0.70",
		before: func(p *play) { p.begin("job", "0.50", expires, done) },
		during: func(p *play) {
			p.finish("job", "0.30", pending)
			p.worker.kill(p.t)
			p.start()
			p.worker = p.start()
		},
	},
	{
		name: "work is billed later up to a limit", env: []string{"DRIVER_BILL_LATER=0.50"}, posted: "0.50",
		during: func(p *play) {
			p.begin("free", "0.50", lasts, done)
			p.finish("free", "0.00", done)
			p.begin("job", "0.40", lasts, done)
			p.finish("job", "0.20", pending)
			p.meter("0.20", lasts, done)
			for range 3 {
				p.add("0.10", done)
			}
			p.add("0.10", notDone)
		},
		after: func(p *play) {
			p.equal("found", p.found("job"), 20)
			p.begin("job", "0.40", lasts, refused)
			p.begin("dear", "0.51", lasts, refused)
		},
	},
	{
		name: "work is billed later although its hold had arrived", env: []string{"DRIVER_BILL_LATER=9.00"}, posted: "0.73", uncharged: "0.16",
		before: func(p *play) {
			for _, job := range []string{"open", "voided", "paid"} {
				p.begin(job, "0.20", lasts, done)
			}
			p.begin("expired", "0.20", expires, done)
			p.begin("refused", "9.99", lasts, refused)
			p.finish("voided", "0.00", done)
			p.finish("paid", "0.12", done)
			p.worker.kill(p.t)
			p.worker = p.start()
		},
		during: func(p *play) {
			for job, cost := range map[string]string{"open": "0.01", "voided": "0.02", "expired": "0.04", "refused": "0.08", "paid": "0.16"} {
				p.begin(job, "0.20", lasts, done)
				p.finish(job, cost, pending)
			}
		},
	},
}
