package main

import (
	"context"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fakeSupport is the part of a fakeCluster that answers support.
type fakeSupport struct {
	ballastv1.UnimplementedSupportServiceServer
	f *fakeCluster
}

func (s fakeSupport) GetRefusals(context.Context, *ballastv1.GetRefusalsRequest) (*ballastv1.GetRefusalsResponse, error) {
	return &ballastv1.GetRefusalsResponse{Refusals: s.refusals()}, nil
}

func (s fakeSupport) refusals() (list []*ballastv1.Refusal) {
	for id, r := range s.f.results {
		if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			list = append(list, &ballastv1.Refusal{
				OperationId: id, Reference: "call-9", Time: fakeTime + 1, Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, Result: r,
			})
		}
	}
	return list
}

func (s fakeSupport) FindEntries(_ context.Context, r *ballastv1.FindEntriesRequest) (*ballastv1.FindEntriesResponse, error) {
	answer := &ballastv1.FindEntriesResponse{}
	for _, e := range s.f.entries {
		if e.GetReference() == r.GetText() || e.GetOperationId() == r.GetText() {
			answer.Entries = append(answer.Entries, e)
		}
	}
	for _, refusal := range s.refusals() {
		if refusal.GetReference() == r.GetText() {
			answer.Refusals = append(answer.Refusals, refusal)
		}
	}
	return answer, nil
}

// "I was refused, and charged twice": both are there, with what to do.
func TestActivity(t *testing.T) {
	f, s := start(t)
	f.open("alice", 5000, 0)
	s.must("debit", "alice", "12", "--reference", "call-1")
	s.must("debit", "alice", "12", "--reference", "call-1")
	s.must("debit", "alice", "12", "--reference", "call-2")
	s.run("debit", "alice", "100", "--id", "too-much")
	got := s.must("account", "activity", "alice")
	for _, want := range []string{
		"alice: 14.00 available, 14.00 posted, 0.00 held (usd)\n",
		"2023-11-14 22:13:20  REFUSED debit: insufficient funds, asked 100.00,\n                     available 14.00, " +
			"reference call-9\n    ballast operation get too-much\n",
		"entry 2: debit -12.00, balance 26.00, reference call-1\n    LIKELY DUPLICATE: the same as entry 1. " +
			"To undo it:\n    ballast reverse 2 --ledger usd\n",
		"entry 1: debit -12.00, balance 38.00, reference call-1\n    ballast reverse 1 --ledger usd\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("it lacks\n%s\ngot\n%s", want, got)
		}
	}
	if strings.Count(got, "DUPLICATE") != 1 {
		t.Errorf("not one duplicate:\n%s", got)
	}
	if r := s.run("find", "call-2"); r.code != cli.ExitDone || !strings.Contains(r.out, "alice") ||
		r.err != "Next: ballast account activity alice\n" {
		t.Errorf("find: %+v", r)
	}
	if r := s.run("find", "alice"); r.code != cli.ExitDone ||
		r.err != "alice is an account of ledger usd.\nNext: ballast account activity alice\n" {
		t.Errorf("find an account: %+v", r)
	}
	refused := "Operation too-much with the reference call-9 was refused on account alice at 2023-11-14 22:13:20 UTC: " +
		"insufficient funds\nNext: ballast account activity alice\n"
	if r := s.run("find", "call-9"); r.code != cli.ExitDone || r.err != refused {
		t.Errorf("find a refusal: %+v", r)
	}
	if r := s.run("find", "call-3"); r.code != cli.ExitFailed {
		t.Errorf("find what is not there: %+v", r)
	}
}

// Views of an account's history show with a sign what happened to it. CSV and JSON have none.
func TestAmountsHaveOneSign(t *testing.T) {
	f, s := start(t)
	f.open("alice", 5000, 0)
	s.run("debit", "alice", "12", "--id", "d", "--reference", "call-1")
	for _, command := range [][]string{
		{"find", "d"}, {"find", "call-1"}, {"operation", "get", "d"}, {"statement", "alice"}, {"account", "activity", "alice"},
	} {
		if got := s.run(command...).out; !strings.Contains(got, " -12.00") {
			t.Errorf("%q has no -12.00:\n%s", command, got)
		}
	}
	for _, command := range [][]string{{"find", "d", "-o", "csv"}, {"debit", "alice", "12", "--id", "d", "-o", "csv"}} {
		if got := s.run(command...).out; !strings.Contains(got, ",12.00,") {
			t.Errorf("%q has no 12.00:\n%s", command, got)
		}
	}
	if got := s.run("find", "d", "-o", "json").out; !strings.Contains(got, `"amount": "12.00"`) {
		t.Errorf("find in JSON:\n%s", got)
	}
	if got := s.run("credit", "alice", "12").out; !strings.Contains(got, " 12.00") {
		t.Errorf("credit:\n%s", got)
	}
}

// A reversal names the entry that it undoes, and a top-up its amount.
func TestActivityDetails(t *testing.T) {
	f, s := start(t)
	f.open("alice", 900, 0)
	f.entries = []*ballastv1.Entry{
		{
			Sequence: 7, Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED, CreditAccount: "alice", Scale: 2,
			TopUp: &ballastv1.TopUpChange{Id: "t", Amount: 5000},
		},
		{
			Sequence: 8, Kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, DebitAccount: "@usd", CreditAccount: "alice", Amount: 900,
			ReversedSequence: 5,
		},
	}
	got := s.must("account", "activity", "alice")
	for _, want := range []string{"entry 7: top-up opened for 50.00,", "entry 8: reversal 9.00 of entry 5,"} {
		if !strings.Contains(got, want) {
			t.Errorf("it lacks %q:\n%s", want, got)
		}
	}
}
