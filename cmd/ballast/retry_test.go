package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The command that everybody writes first, typed twice, is a retry, without a time to repeat.
func TestSameCommandAgain(t *testing.T) {
	f, s := start(t)
	f.open("alice", 1000, 0)
	debit := []string{"debit", "alice", "5", "--id", "invoice-17"}
	s.must(debit...)
	if again := s.must(debit...); !strings.Contains(again, "applied before") || f.accounts["alice"].GetPosted() != 500 {
		t.Errorf("%s", again)
	}
	other := s.run("debit", "alice", "6", "--id", "invoice-17")
	for _, want := range []string{
		`the id "invoice-17" was used before for another operation: debit of 5.00 from alice, at 2023-11-14 22:13:20 UTC`, "give it a new --id",
		"take it as done, and use no new id",
	} {
		if other.code != cli.ExitFailed || !strings.Contains(other.err, want) {
			t.Errorf("exit %d, %q is missing:\n%s", other.code, want, other.err)
		}
	}
}

// A refused invoice is collected once there is money, with nothing kept of the first try.
func TestRetryRefused(t *testing.T) {
	f, s := start(t)
	f.open("alice", 500, 0)
	debit := []string{"debit", "alice", "8", "--id", "invoice 17"}
	if r := s.run(debit...); r.code != cli.ExitFailed ||
		!strings.Contains(r.err, "Once there is money, run the same command with --id 'invoice 17' --retry-refused") {
		t.Errorf("exit %d\n%s", r.code, r.err)
	}
	s.must("credit", "alice", "10")
	if r := s.run(debit...); r.code != cli.ExitFailed || !strings.Contains(r.err, "refused before, at 2023-11-14 22:13:20 UTC: ") ||
		!strings.Contains(r.err, "insufficient funds") {
		t.Errorf("exit %d\n%s", r.code, r.err)
	}
	for range 2 {
		s.must(append(debit, "--retry-refused")...)
	}
	if sent := f.sent[len(f.sent)-2]; sent.GetAttempt() != 2 || sent.GetRetryRefused() || f.accounts["alice"].GetPosted() != 700 {
		t.Errorf("sent %v, posted %d", sent, f.accounts["alice"].GetPosted())
	}
}

// Another attempt is proposed only where docs/reference/results.md says that one can be of use.
func TestWayOnAfterRefusals(t *testing.T) {
	op := &ballastv1.Operation{Id: "invoice 17", Attempt: 1, IssuedAt: fakeTime}
	of := func(code ballastv1.ResultCode) string { return wayOn(op, &ballastv1.Result{Code: code}, true) }
	for _, code := range []ballastv1.ResultCode{
		ballastv1.ResultCode_RESULT_CODE_INVALID, ballastv1.ResultCode_RESULT_CODE_CONFLICT, ballastv1.ResultCode_RESULT_CODE_SUPERSEDED,
		ballastv1.ResultCode_RESULT_CODE_TOO_OLD, ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS,
		ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED,
		ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED,
		ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED, ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED,
		ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS,
		ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY,
	} {
		if text := of(code); strings.Contains(text, "--retry-refused") {
			t.Errorf("%v: %s", code, text)
		}
	}
	if text := of(ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS); !strings.Contains(text, "--id 'invoice 17' --retry-refused") {
		t.Error(text)
	}
}
