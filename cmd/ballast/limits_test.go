package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestNothingIsTakenAwayByOmission: caps and thresholds go only where --off says so.
func TestNothingIsTakenAwayByOmission(t *testing.T) {
	f, s := start(t)
	s.must("account", "create", "alice", "--ledger", "usd")
	for _, c := range []struct {
		args []string
		text string
	}{
		{[]string{"cap", "alice"}, "AMOUNT/TIME is missing, such as 100.00/1h; to remove the setting, use --off"},
		{[]string{"cap", "alice", "1/1h", "--off"}, "cannot be used together"},
		{[]string{"low", "alice"}, "AMOUNT is missing, such as 20.00; to remove the setting, use --off"},
		{[]string{"low", "alice", "5", "--off"}, "cannot be used together"},
	} {
		if r := s.run(append([]string{"account"}, c.args...)...); r.code != cli.ExitUsage || !strings.Contains(r.err, c.text) {
			t.Errorf("%q: exit %d\n%s", c.args, r.code, r.err)
		}
	}
	s.must("account", "cap", "alice", "--off")
	s.must("account", "low", "alice", "--off")
	n := len(f.sent)
	if caps, low := f.sent[n-2].GetSetVelocity(), f.sent[n-1].GetSetLowBalance(); caps == nil || len(caps.GetCaps()) != 0 || low == nil ||
		low.GetThreshold() != 0 {
		t.Errorf("sent were %v", f.sent[n-2:])
	}
}

// TestAccountShowsItsCaps: where there are some, a table has them too.
func TestAccountShowsItsCaps(t *testing.T) {
	f, s := start(t)
	s.must("account", "create", "alice", "--ledger", "usd")
	if got := s.must("account", "get", "alice"); strings.Contains(got, "CAPS") {
		t.Error(got)
	}
	a := f.accounts["alice"]
	a.LowBalance = 2000
	a.Caps = []*ballastv1.CapUse{{Cap: &ballastv1.VelocityCap{Window: 3600e9, Limit: 10000}, Counted: 150}}
	if got := s.must("account", "get", "alice"); !strings.Contains(got, "1.50 of 100.00/1h") || !strings.Contains(got, "20.00") {
		t.Error(got)
	}
}

// TestAnotherLedgerOfThatName: one that differs is not the one that was wanted.
func TestAnotherLedgerOfThatName(t *testing.T) {
	f, s := start(t)
	r := s.run("ledger", "create", "usd", "--asset", "USD", "--scale", "6")
	if r.code != cli.ExitFailed || !strings.Contains(r.err, "with other settings: asset USD, scale 2") ||
		strings.Contains(r.err, "nothing more to do") {
		t.Errorf("exit %d\n%s", r.code, r.err)
	}
	if r := s.run("ledger", "create", "usd", "--asset", "USD", "--scale", "2"); !strings.Contains(r.err, "nothing more to do") {
		t.Error(r.err)
	}
	if !proto.Equal(f.ledgers[0], &ballastv1.Ledger{Name: "usd", Asset: "USD", Scale: 2}) {
		t.Errorf("the ledger is %v", f.ledgers[0])
	}
}

// TestNeverLeased: a top-up that nobody had is leased until no time.
func TestNeverLeased(t *testing.T) {
	if v := viewTopUp(&ballastv1.TopUpRecord{LeasedUntil: fakeTime, ChargeBy: fakeTime}); v.LeasedUntil != "" || v.ChargeBy == "" {
		t.Errorf("%+v", v)
	}
	if v := viewTopUp(&ballastv1.TopUpRecord{Lease: 1, LeasedUntil: fakeTime}); v.LeasedUntil == "" {
		t.Errorf("%+v", v)
	}
}

// TestOperationTellsItsStamp: where the id carries it.
func TestOperationTellsItsStamp(t *testing.T) {
	_, s := start(t)
	s.must("account", "create", "alice", "--ledger", "usd")
	s.must("credit", "alice", "1", "--id", "0190a0b0-c0d0-7000-8000-000000000001")
	if r := s.run("operation", "get", "0190a0b0-c0d0-7000-8000-000000000001",
		"-o", "json"); !strings.Contains(r.out, "2024-07-11T07:27:36.656Z") {
		t.Error(r.out, r.err)
	}
}

// TestAccountThatIsThere: one of another ledger, or with other limits, is not the one that was
// wanted.
func TestAccountThatIsThere(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, -500)
	s.must("ledger", "create", "eur", "--asset", "EUR", "--scale", "2")
	for _, c := range []struct{ ledger, floor, says string }{
		{"usd", "-5", "nothing more to do"},
		{"usd", "-6", "with other limits\n"},
		{"eur", "-5", `in ledger "usd"` + "\n"},
	} {
		r := s.run("account", "create", "alice", "--ledger", c.ledger, "--floor", c.floor)
		if r.code != cli.ExitFailed || !strings.Contains(r.err, c.says) ||
			strings.Contains(r.err, "nothing more to do") != (c.says == "nothing more to do") {
			t.Errorf("%v: exit %d\n%s", c, r.code, r.err)
		}
	}
}
