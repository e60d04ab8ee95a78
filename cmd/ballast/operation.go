package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/activity"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// operationFlags are the flags of every command that changes something.
type operationFlags struct {
	id, issuedAt, eventTime, reference string
	attempt, code                      uint32
	retryRefused                       bool
	ifVersion                          uint64
}

func (f *operationFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&f.id, "id", "", "operation `id`, such as an invoice number: repeating the command with the same id changes nothing (default: a new one)")
	flags.StringVar(&f.issuedAt, "issued-at", "", "`time` at which --id was created; needed only with cluster version 1")
	flags.Uint32Var(&f.attempt, "attempt", 1, "number of the attempt; --retry-refused chooses it for you")
	flags.BoolVar(&f.retryRefused, "retry-refused", false, "if this operation was refused before, try it again")
	flags.StringVar(&f.eventTime, "event-time", "", "`time` of the business event, kept with the entry")
	flags.Uint32Var(&f.code, "code", 0, "your own classification, kept with the entry")
	flags.Uint64Var(&f.ifVersion, "if-version", 0, "do it only if the account still has this `version`")
	flags.StringVar(&f.reference, "reference", "", "your own reference `text`, kept with the entry")
	markRare(flags, "docs/cli.md", "attempt", "issued-at", "if-version")
}

// warnOfEmptyID tells a script that its variable is not set. The operation gets a new id, as
// always.
func (a *app) warnOfEmptyID(flags *pflag.FlagSet) {
	if id := flags.Lookup("id"); flags.Lookup("retry-refused") != nil && id.Changed && id.Value.String() == "" {
		a.note("warning: --id is empty, so this is a new operation, and a retry with --id '' would do it again")
	}
}

// apply copies the flags into an operation.
func (f *operationFlags) apply(c *client.Client, op *ballastv1.Operation) error {
	op.Id, op.Attempt, op.Code, op.Reference = f.id, f.attempt, f.code, f.reference
	op.IfVersion, op.RetryRefused = f.ifVersion, f.retryRefused
	if f.attempt == 0 {
		return usagef("--attempt 0: attempts count from 1")
	}
	if op.Id == "" {
		if f.issuedAt != "" {
			return usagef("--issued-at needs the --id that was created then")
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
			return usagef("%s: %v", t.flag, err)
		}
		*t.target = at.UnixNano()
	}
	if op.GetIssuedAt() == 0 {
		op.IssuedAt = stampOf(c, op.GetId())
	}
	return nil
}

// submit sends one operation and shows its outcome.
func (a *app) submit(ctx context.Context, c *client.Client, flags *operationFlags, op *ballastv1.Operation, d denomination) error {
	results, err := c.Submit(ctx, op)
	if err != nil {
		return notAnswered(op, flags.id != "", err)
	}
	result := results[0]
	view := viewOf(op, result, d)
	if result.GetCode() == ballastv1.ResultCode_RESULT_CODE_APPLIED {
		return a.write(view.grid(op), view)
	}
	text, way := refusalText(op, result, d), wayOn(op, result, flags.id != "")
	switch result.GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS:
		text, way = compareLedgers(ctx, c, op.GetCreateLedger(), text, way)
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
		text, way = compareAccounts(ctx, c, op.GetCreateAccount(), text, way)
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		text = usedBefore(ctx, c, op.GetId(), result)
	}
	view.Refusal = text
	if a.format == render.JSON {
		if err := a.write(nil, view); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: %s\n%s", refusedBefore(result), text, way)
}

// notAnswered says how to find out the outcome of an operation. ownID means that the caller gave
// the id, so an earlier call may have sent it.
func notAnswered(op *ballastv1.Operation, ownID bool, err error) error {
	var unknown *client.UnknownOutcomeError
	if errors.As(err, &unknown) {
		return wordedError{err: err, text: fmt.Sprintf("outcome of operation %s unknown: %s\n"+
			"it may have taken effect. Run the same command again with %s: it takes effect at most once.\n"+
			"What became of it: ballast operation get %s", op.GetId(), inWords(unknown.Cause), retryFlags(op), shellWord(op.GetId()))}
	}
	if errors.Is(err, client.ErrInvalid) {
		return err
	}
	earlier := ""
	if ownID {
		earlier = "; an earlier call with this id may have been applied: ballast operation get " + shellWord(op.GetId())
	}
	return fmt.Errorf("%w\nnothing was done by this call (operation %s)%s", err, op.GetId(), earlier)
}

// retryFlags returns the flags with which the same command is a retry.
func retryFlags(op *ballastv1.Operation) string {
	flags := "--id " + shellWord(op.GetId())
	if op.GetAttempt() > 1 {
		flags += fmt.Sprintf(" --attempt %d", op.GetAttempt())
	}
	return flags
}

func shellWord(text string) string { return activity.ShellWord(text) }

func stampOf(c *client.Client, id string) int64 {
	if stamp, carried := client.IssuedAt(id); carried {
		return stamp
	}
	stamp, _ := client.IssuedAt(c.NewID()) // the present, as the client stamps it
	return stamp
}
