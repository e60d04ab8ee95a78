package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/termchange"
)

// operationFlags are the flags of every command that changes something.
type operationFlags struct {
	id, issuedAt, eventTime, reference string
	attempt                            uint32
	code                               codeFlag
	retryRefused, optimistic           bool
	ifLabels                           []string
	ifVersion                          uint64
	// allowance is what allowance set has read. Its notes need that if there is no preview.
	allowance *ballastv1.GetAllowanceResponse
}

func (f *operationFlags) addFlags(flags *pflag.FlagSet) {
	flags.Var(cli.NotEmpty(&f.id), "id", "operation `id`: a repeat with the same id changes nothing (default: a new one)")
	flags.Bool("dry-run", false, dryRunHelp) // see send
	flags.StringVar(&f.issuedAt, "issued-at", "", "`time` at which --id was created")
	flags.Uint32Var(&f.attempt, "attempt", 1, "number of the attempt; --retry-refused chooses it for you")
	flags.BoolVar(&f.retryRefused, "retry-refused", false, "if this operation was refused before, try it again")
	flags.StringVar(&f.eventTime, "event-time", "", "`time` of the business event, kept with the entry")
	flags.Var(&f.code, "code", "your own classification: a number or its name")
	flags.Uint64Var(&f.ifVersion, "if-version", 0, "do it only if the account still has this `version`")
	flags.StringArrayVar(&f.ifLabels, "if-label", nil, "do it only if the account has this label, as `KEY=VALUE`")
	flags.BoolVar(&f.optimistic, "optimistic", false, "keep --id for all tries with --if-version")
	flags.StringVar(&f.reference, "reference", "", "your own reference `text`, kept with the entry")
	cli.MarkRare(flags, "docs/reference/cli.md", "attempt", "issued-at", "if-version", "if-label", "optimistic")
}

// apply copies the flags into an operation.
func (f *operationFlags) apply(c *client.Client, op *ballastv1.Operation) error {
	op.Id, op.Attempt, op.Code, op.CodeName, op.Reference = f.id, f.attempt, f.code.number, f.code.name, f.reference
	op.IfVersion, op.RetryRefused = f.ifVersion, f.retryRefused
	op.Optimistic = f.optimistic
	labels, err := parseLabels("--if-label", f.ifLabels)
	if err != nil {
		return err
	}
	requireLabels(op, labels)
	if f.attempt == 0 {
		return cli.Usagef("--attempt 0: attempts count from 1")
	}
	if op.Id == "" {
		if f.issuedAt != "" {
			return cli.Usagef("--issued-at needs --id, because --issued-at is the time when that id was created")
		}
		op.Id = c.NewID()
	}
	for _, t := range []struct {
		flag, text string
		target     *int64
	}{{"--issued-at", f.issuedAt, &op.IssuedAt}, {"--event-time", f.eventTime, &op.EventTime}} {
		if t.text == "" {
			continue
		}
		at, err := timetext.Parse(t.text)
		if err != nil {
			return cli.Usagef("%s: %v", t.flag, err)
		}
		*t.target = at.UnixNano()
	}
	if op.GetIssuedAt() == 0 {
		op.IssuedAt = stampOf(c, op.GetId())
	}
	return nil
}

// isRepeat reports whether the caller's id already has an answer.
func (f *operationFlags) isRepeat(ctx context.Context, c *client.Client) bool {
	if f.id == "" {
		return false
	}
	answer, _ := c.Operation(ctx, f.id) // without an answer, the command counts as new
	return answer.GetKnown()
}

// firstEntry returns the entry that took effect under the caller's id, or nil. A retry takes the
// terms that it does not give from there, because the account's may have changed since.
func (f *operationFlags) firstEntry(ctx context.Context, c *client.Client) *ballastv1.Entry {
	if f.id == "" {
		return nil
	}
	answer, _ := c.Operation(ctx, f.id) // without an answer, the command counts as new
	return answer.GetEntry()
}

// applyAndSubmit copies the flags into an operation and submits it.
func applyAndSubmit(
	ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination,
) error {
	if err := flags.apply(c, op); err != nil {
		return err
	}
	return submit(ctx, a, c, flags, op, d)
}

// submit sends one operation and shows its outcome.
func submit(ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination) error {
	answer, err := send(ctx, a, c, op)
	return showOutcome(ctx, a, c, flags, op, d, answer, err)
}

// showOutcome shows what send has returned for one operation.
func showOutcome(
	ctx context.Context, a *cli.App, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination,
	answer reply, err error,
) error {
	if said, is := errors.AsType[*client.StatusError](err); is && errors.Is(err, client.ErrUnknownCode) {
		return cli.Usagef("Nothing was changed. --%s", strings.TrimPrefix(said.Message, "operations[0]."))
	}
	if err != nil {
		return notAnswered(op, flags.id != "", client.InDecimals(err, d.scale))
	}
	result := answer.results[0]
	view := viewOf(op, result, d)
	view.previewView = answer.view()
	view.announce(a)
	if opinfo.Applied(result) {
		outcome := answer.outcome(0)
		view.termsView = viewTerms(op, outcome)
		isUntold := result.GetEffect() == nil || op.GetSetTopUpPolicy() != nil // a policy's effect never says so
		view.Unchanged = view.Unchanged || termchange.IsAbout(op) && isUntold && outcome.GetUnchanged()
		return showApplied(ctx, a, &notes{
			c: c, op: op, d: d, sequence: view.Sequence, outcome: outcome, now: answer.foreseen.GetLogTime(), say: a.Note,
			before:    cmp.Or(termchange.Allowance(outcome.GetBefore().GetAllowances(), op.GetSetAllowance().GetName()), flags.allowance),
			available: result.GetAvailable(),
		}, view)
	}
	usesID := flags.id != "" && (!answer.preview || result.GetReplayed())
	text, way := explainRefusal(ctx, c, op, result, d, usesID)
	view.Refusal, view.Page = text, opinfo.RefusalPage(view.Result)
	if a.Format == render.JSON {
		if err := a.Write(nil, view); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: %s\n%s\nSee %s", refusedBefore(result), text, way, view.Page)
}

// showApplied shows an operation that took effect, with what only its entries tell.
func showApplied(ctx context.Context, a *cli.App, n *notes, view *operationView) error {
	c, op := n.c, n.op
	d := n.d
	switch {
	case op.GetChargeback() != nil && a.Format == render.JSON:
		view.paidView = viewPaid(n.entry(ctx), d)
	case op.GetHold() != nil && view.Replayed:
		view.State = readHoldState(ctx, c, op.GetId())
	case view.Sequence == 0: // a preview has no entry
	case changesPeriod(op) && view.Changes == nil:
		view.Changes = readPeriodChanges(ctx, c, view.Sequence, d)
	}
	if err := writeApplied(a, "operation "+op.GetId(), retryFlags(op), view.grid(op), view); err != nil {
		return err
	}
	if a.Format == render.Table && view.replaced != "" {
		a.Note("Terms: %s.", view.replaced)
	}
	if a.Format != render.JSON {
		tellEffect(a, op, view)
		view.tellWarnings(a, "")
	}
	view.tellShortfall(a, "")
	tellHoldState(a, op.GetId(), view.State)
	if a.Format == render.Table {
		n.tell(ctx)
	}
	return nil
}

// writeApplied writes the answer to a change that took effect. If it cannot, the error says so,
// because a caller who takes the command for failed would make the change twice.
func writeApplied(a *cli.App, what, retry string, grid *render.Grid, view any) error {
	if a.DryRun {
		return a.Write(grid, view)
	}
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE) // or a closed pipe would end the program silently
	defer signal.Stop(brokenPipe)
	if err := a.Write(grid, view); err != nil {
		return fmt.Errorf("%s was applied, but its answer could not be written: %w\n"+
			"To see the answer, run the same command with %s. Without that id, the change would be made twice", what, err, retry)
	}
	return nil
}

// notAnswered says how to find out the outcome of an operation. ownID means that the caller gave
// the id, so an earlier call may have sent it.
func notAnswered(op *ballastv1.Operation, ownID bool, err error) error {
	if unknown, ok := errors.AsType[*client.UnknownOutcomeError](err); ok {
		return wordedError{err: err, text: fmt.Sprintf("outcome of operation %s unknown: %s\n"+
			"it may have taken effect. Run the same command again with %s: it takes effect at most once.\n"+
			"What became of it: ballast operation get %s", op.GetId(), cli.InWords(unknown.Cause), retryFlags(op), cli.ShellWord(op.GetId()))}
	}
	if said, is := errors.AsType[*client.StatusError](err); is && errors.Is(err, client.ErrInvalid) {
		// Only the leader checks these two, and their fields have the names of the flags.
		field, problem, _ := strings.Cut(strings.TrimPrefix(said.Message, "operations[0]."), ": ")
		if field == "timezone" || field == "from" {
			return cli.Usagef("--%s: %s", field, problem)
		}
	}
	if errors.Is(err, client.ErrInvalid) {
		return err
	}
	earlier := ""
	if ownID {
		earlier = "; an earlier call with this id may have been applied: ballast operation get " + cli.ShellWord(op.GetId())
	}
	return fmt.Errorf("%w\nnothing was done by this call (operation %s)%s", err, op.GetId(), earlier)
}

// retryFlags returns the flags with which the same command is a retry.
func retryFlags(op *ballastv1.Operation) string {
	flags := "--id " + cli.ShellWord(op.GetId())
	if op.GetAttempt() > 1 {
		flags += fmt.Sprintf(" --attempt %d", op.GetAttempt())
	}
	return flags
}

func stampOf(c *client.Client, id string) int64 {
	if stamp, carried := client.IssuedAt(id); carried {
		return stamp
	}
	stamp, _ := client.IssuedAt(c.NewID()) // the present, as the client stamps it
	return stamp
}
