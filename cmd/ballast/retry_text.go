package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/exporter"
	"github.com/ballastdb/ballast/cmd/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// refusedBefore says when a repeated answer was first given.
func refusedBefore(result *ballastv1.Result) string {
	if !result.GetReplayed() || result.GetAnsweredAt() == 0 {
		return "refused"
	}
	return "refused before, at " + timetext.Words(result.GetAnsweredAt())
}

// tryAgain says how to make the next attempt of an operation. The id must be repeated only if the
// caller gave it.
func tryAgain(op *ballastv1.Operation, ownID bool) string {
	if !ownID {
		return "run the command again"
	}
	return fmt.Sprintf("run the same command with --id %s --retry-refused", shellWord(op.GetId()))
}

// usedBefore says what an id was used for, as far as that is known.
func usedBefore(ctx context.Context, c *client.Client, id string, result *ballastv1.Result) string {
	text := fmt.Sprintf("the id %q was used before for another operation", id)
	known, err := c.Operation(ctx, id)
	switch {
	case err != nil || !known.GetKnown():
		return text
	case known.GetEntry() != nil && result.GetSequence() == 0:
		return text + ", or the retry has another --issued-at, which counts at cluster version 1: " + didInWords(known.GetEntry())
	case known.GetEntry() != nil:
		return text + ": " + didInWords(known.GetEntry())
	case known.GetResult().GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED:
		return text + ", which was refused: " + reasonInWords(known.GetResult().GetCode()) + "\nWhat it asked for: ballast operation get " + shellWord(id)
	}
	return text
}

// didInWords says what an entry's operation did, and when, without the new balances.
func didInWords(e *ballastv1.Entry) string {
	d, when := denomination{ledger: e.GetLedger(), scale: e.GetScale()}, ", at "+timetext.Words(e.GetLogTime())
	kind, amount := exporter.KindName(e.GetKind()), d.format(e.GetAmount())
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT:
		return fmt.Sprintf("%s of %s to %s%s", kind, amount, shellWord(e.GetCreditAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_DEBIT:
		return fmt.Sprintf("%s of %s from %s%s", kind, amount, shellWord(e.GetDebitAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_TRANSFER:
		return fmt.Sprintf("%s of %s from %s to %s%s", kind, amount, shellWord(e.GetDebitAccount()), shellWord(e.GetCreditAccount()), when)
	}
	return changeInWords(e, d) + when
}

// ofRepeat replaces the failure to find the hold or top-up that an operation names. The cluster
// forgets those some time after their end, but a repeat must still get its first answer. So if the
// id took effect, its entry gives the denomination.
func (f *operationFlags) ofRepeat(ctx context.Context, c *client.Client, d denomination, failure error) (denomination, error) {
	if failure == nil || f.id == "" || ctx.Err() != nil {
		return d, failure
	}
	known, err := c.Operation(ctx, f.id)
	if e := known.GetEntry(); e != nil {
		return denomination{ledger: e.GetLedger(), scale: e.GetScale()}, nil
	}
	return d, cmp.Or(err, failure)
}

// refusalOf returns the kind and the reference of a refused operation, which a retry must repeat.
// They are empty if the member does not have them.
func refusalOf(ctx context.Context, c *client.Client, id string, result *ballastv1.Result, options ...client.ReadOption) (kind, reference string) {
	found, err := c.Find(ctx, id, options...)
	if err != nil {
		return "", ""
	}
	for _, r := range found.Refusals {
		if strings.EqualFold(r.GetOperationId(), id) && r.GetResult().GetCode() == result.GetCode() {
			return exporter.KindName(r.GetKind()), r.GetReference()
		}
	}
	return "", ""
}
