package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// What people type first works, and what version 0.1.0 had still does the same.
func TestEverydayWords(t *testing.T) {
	f, s := start(t)
	s.must("account", "create", "alice", "--ledger", "usd")
	s.must("credit", "alice", "12.50")
	if got, want := s.must("balance", "alice"),
		"ACCOUNT  AVAILABLE  POSTED  HELD  LEDGER\nalice        12.50   12.50  0.00  usd\n"; got != want {
		t.Errorf("balance:\n%s\nwant\n%s", got, want)
	}
	for _, same := range [][2][]string{
		{{"balance", "alice", "-o", "json"}, {"account", "show", "alice", "-o", "json"}},
		{{"account", "list"}, {"account", "ls"}},
		{{"account", "list"}, {"ls"}},
		{{"account", "get", "alice"}, {"show", "alice"}},
		{{"ledger", "list"}, {"ledger", "ls"}},
		{{"ledger", "list"}, {"ledger", "show", "usd"}},
	} {
		if is, was := s.must(same[0]...), s.must(same[1]...); is != was {
			t.Errorf("%q:\n%s\n%q:\n%s", same[0], is, same[1], was)
		}
	}
	if r := s.run("ledger", "show", "eur"); r.code != cli.ExitFailed || !strings.Contains(r.err, `no ledger "eur"`) {
		t.Errorf("a ledger that does not exist: %+v", r)
	}
	for _, unfreeze := range []string{"unfreeze", "thaw"} {
		s.must("account", "freeze", "alice")
		if s.must("account", unfreeze, "alice"); f.accounts["alice"].GetFrozen() {
			t.Errorf("%s leaves the account frozen", unfreeze)
		}
	}
	s.must("freeze", "alice")
	if !f.accounts["alice"].GetFrozen() {
		t.Error("freeze leaves the account as it was")
	}
	s.must("unfreeze", "alice")
	if r := s.run("cluster", "status"); !strings.Contains(r.out, "NAME") {
		t.Errorf("cluster status: %+v", r)
	}
	for _, wrong := range [][]string{
		{"statement", "alice", "--limit", "x", `--limit "x": expected a whole number`},
		{"hold", "create", "alice", "5", "--for", "tomorrow", `--for "tomorrow": expected a duration, such as 15m`},
		{"debit", "alice", "5", "--ref", "x", "unknown flag: --ref. Did you mean --reference?"},
		{"account", "create", "alice", "--ledgr", "usd", "unknown flag: --ledgr. Did you mean --ledger?"},
		{"statement", "alice", "--outptu=csv", "unknown flag: --outptu. Did you mean --output?"},
		{"statement", "alice", "--zebra", "unknown flag: --zebra (see: ballast statement --help)"},
		{"audit", "list", `unexpected argument "list"`},
		{"hold", "alice", "5", "Did you mean: hold create?"},
		{"account", "delete", "alice", "Did you mean: account close?"},
		{"account", "refusals", "alice", "Did you mean: account activity?"},
		{"cluster", "join", "--node", "127.0.0.1:1", `Unknown command "cluster join". Did you mean: members add?`},
		{"dbeit", "alice", "5", "--id", "x", `Unknown command "dbeit". Did you mean: debit?`},
		{"cluster", "--zebra", "join", "unknown flag: --zebra"},
		{"deposit", "alice", "5", "Did you mean: credit?"},
		{"history", "alice", "Did you mean: account history, statement?"},
		{"balance", "alice", "-o", "yaml", `-o "yaml": expected table, wide, json, csv or xlsx`},
	} {
		if r := s.run(wrong[:len(wrong)-1]...); r.code != cli.ExitUsage || !strings.Contains(r.err, wrong[len(wrong)-1]) {
			t.Errorf("%q: %+v", wrong, r)
		}
	}
	if r := s.run("credit", "alice", "5", "--id", ""); r.code != cli.ExitUsage || !strings.Contains(r.err, "must not be empty") {
		t.Errorf("an empty id: %+v", r)
	}
	if r := s.run("export", "entries", "-", "--after", "2026-12-21"); r.code != cli.ExitUsage ||
		!strings.Contains(r.err, "--after takes a sequence number here, not a time") {
		t.Errorf("a time for a number: %+v", r)
	}
}

// What prevents an operation for now is named with the command that ends it.
func TestFrozenAccountLeadsOut(t *testing.T) {
	result := &ballastv1.Result{Code: ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN, Account: "alice"}
	if way := wayOn(client.NewDebit("alice", 1), result, false); !strings.Contains(way, "ballast account unfreeze alice") {
		t.Error(way)
	}
}

func TestPartialDebit(t *testing.T) {
	f, s := start(t)
	f.open("alice", 500, 0)
	f.open("bob", 0, 0)
	for to, args := range map[string][]string{
		"": {"debit", "alice", "20", "--partial"}, "bob": {"transfer", "alice", "bob", "20", "--partial"},
	} {
		s.run(args...)
		sent := f.sent[len(f.sent)-1].GetTransferUpTo()
		if sent.GetDebitAccount() != "alice" || sent.GetCreditAccount() != to || sent.GetAmount() != 2000 {
			t.Errorf("%q sends %v", args, sent)
		}
	}
}

// A shell offers accounts, ledgers and members where a command takes one.
func TestCompletion(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	f.open("bob", 0, 0)
	f.status = soleLeader("node-1")
	for _, c := range []struct {
		args, want []string
	}{
		{[]string{"balance", ""}, []string{"alice", "bob"}},
		{[]string{"balance", "alice", "b"}, []string{"bob"}},
		{[]string{"transfer", "alice", "b"}, []string{"bob"}},
		{[]string{"transfer", "alice", "bob", ""}, nil},
		{[]string{"hold", "capture", "x", "--to", "a"}, []string{"alice"}},
		{[]string{"account", "create", "carol", "--ledger", ""}, []string{"usd"}},
		{[]string{"token", "create", "x", "--ledger", ""}, []string{"usd"}},
		{[]string{"members", "remove", ""}, []string{"node-1"}},
		{[]string{"backup", "x", "--member", "node"}, []string{"node-1"}},
		{[]string{"bal"}, []string{"balance"}},
	} {
		r := s.run(append([]string{"__completeNoDesc"}, c.args...)...)
		got := strings.Fields(r.out)
		if len(got) == 0 || !slices.Equal(got[:len(got)-1], c.want) && !(len(got) == 1 && c.want == nil) {
			t.Errorf("%q: %q, want %q", c.args, got, c.want)
		}
	}
}
