package money_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
)

// namedCodes is a member on which gpt-4 is code 101 for alice in usd, and code 7 for eve in eur.
type namedCodes struct {
	*servertest.Member
	t *testing.T
	c *client.Client
}

func openNamedCodes(t *testing.T) *namedCodes {
	n := &namedCodes{Member: servertest.New(t, nil), t: t}
	var err error
	if n.c, err = client.New([]string{n.Listen(t)}, client.WithTimeout(time.Minute)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.c.Close() })
	// The first answer tells the client the member's time.
	n.do(client.NewCreateLedger("usd", "USD", 2, client.ID("usd"), client.WithIssuedAt(n.Now)))
	n.do(client.NewCreateLedger("eur", "EUR", 2),
		client.NewCreateAccount("alice", "usd", client.Limits{}), client.NewCreateAccount("eve", "eur", client.Limits{}),
		client.NewCredit("alice", 1000), client.NewCredit("eve", 1000))
	for name, code := range map[string]uint32{"usd": 101, "eur": 7} {
		if _, err := n.c.NameCode(t.Context(), name, code, "gpt-4"); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// do submits operations that must take effect.
func (n *namedCodes) do(ops ...*ballastv1.Operation) []*ballastv1.Result {
	n.t.Helper()
	results, err := n.c.Submit(n.t.Context(), ops...)
	for i := 0; err == nil && i < len(ops); i++ {
		err = client.AsRefusal(ops[i], results[i])
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return results
}

// wantCode submits operations, and checks the code in the entry of the last one.
func (n *namedCodes) wantCode(code uint32, name string, ops ...*ballastv1.Operation) *ballastv1.Result {
	n.t.Helper()
	result := n.do(ops...)[len(ops)-1]
	e, err := n.c.Entry(n.t.Context(), result.GetSequence())
	if err != nil || e.GetCode() != code || e.GetCodeName() != name {
		n.t.Errorf("%v: the entry is %v, %v; want code %d, %q", ops, e, err, code, name)
	}
	return result
}

func TestANameIsLookedUpInTheOperationsLedger(t *testing.T) {
	n, gpt := openNamedCodes(t), client.WithCodeName("gpt-4")
	n.wantCode(101, "gpt-4", client.NewDebit("alice", 1, gpt))
	n.wantCode(101, "gpt-4", client.NewDebit("alice", 1, client.WithCode(101)))
	n.wantCode(7, "", client.NewDebit("alice", 1, client.WithCodeText("7")))
	debit := n.wantCode(7, "gpt-4", client.NewDebit("alice", 1, gpt), client.NewDebit("eve", 1, gpt))
	n.wantCode(7, "gpt-4", client.NewReverseAll(debit.GetSequence(), gpt))
	n.wantCode(7, "gpt-4", client.NewHold("eve", 5, client.HoldTerms{}, gpt, client.ID("h")))
	n.wantCode(7, "gpt-4", client.NewCaptureAll("h", gpt))
	child := client.NewCreateAccount("key", "", client.Limits{})
	child.GetCreateAccount().Parent = "new"
	n.wantCode(7, "gpt-4", client.Group(client.NewCreateAccount("new", "eur", client.Limits{}, gpt), child, client.NewCredit("new", 5),
		client.NewHold("key", 5, client.HoldTerms{}, client.ID("h2")), client.NewCaptureAll("h2", gpt))...)

	// The creation is refused, and must not make the debit use the names of eur.
	results, err := n.c.Submit(t.Context(), client.NewCreateAccount("alice", "eur", client.Limits{}), client.NewDebit("alice", 1, gpt))
	if err != nil {
		t.Fatal(err)
	}
	if e, err := n.c.Entry(t.Context(), results[1].GetSequence()); e.GetCode() != 101 {
		t.Errorf("after a refused creation: %v, %v", e, err)
	}
}

func TestARetryAfterARenameIsTheSameOperation(t *testing.T) {
	n, id := openNamedCodes(t), client.ID("chat-7")
	first := n.wantCode(101, "gpt-4", client.NewDebit("alice", 1, id, client.WithCodeName("gpt-4")))
	if _, err := n.c.RenameCode(t.Context(), "usd", "gpt-4", "gpt-4-0613"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.c.NameCode(t.Context(), "usd", 102, "gpt-4"); !errors.Is(err, client.ErrCodeTaken) {
		t.Errorf("the former name for another code: %v", err)
	}
	for _, text := range []string{"gpt-4", "gpt-4-0613", "101"} {
		again := n.wantCode(101, "gpt-4-0613", client.NewDebit("alice", 1, id, client.WithCodeText(text)))
		if !again.GetReplayed() || again.GetSequence() != first.GetSequence() {
			t.Errorf("a retry with %s: %v", text, again)
		}
	}
	if _, err := n.c.Debit(t.Context(), "alice", 1, id, client.WithCode(102)); !errors.Is(err, client.ErrConflict) {
		t.Errorf("the same id with another code: %v", err)
	}
}

func TestALateRetryWithANameOutlivesItsHold(t *testing.T) {
	n := openNamedCodes(t)
	capture := func() *ballastv1.Operation {
		return client.NewCaptureAll("h", client.ID("end"), client.WithCodeName("gpt-4"), client.WithIssuedAt(n.Now))
	}
	n.do(client.NewHold("alice", 5, client.HoldTerms{}, client.ID("h")))
	n.do(capture())
	for range 3 {
		n.Pass(t, 10*24*time.Hour)
		n.do(client.NewCredit("alice", 1, client.WithIssuedAt(n.Now)))
	}
	n.Fsm.Read(func(s *ledger.State) {
		if _, ok := s.Hold([]byte("h")); ok {
			t.Error("the hold is still in memory")
		}
	})
	if again := n.wantCode(101, "gpt-4", capture()); !again.GetReplayed() {
		t.Errorf("the retry: %v", again)
	}
}

func TestAnUnknownNameMovesNothingAndKeepsTheID(t *testing.T) {
	n := openNamedCodes(t)
	ops := func() []*ballastv1.Operation {
		return []*ballastv1.Operation{
			client.NewDebit("alice", 1, client.ID("a")), client.NewDebit("alice", 1, client.ID("b"), client.WithCodeName("whisper")),
		}
	}
	_, err := n.c.Submit(t.Context(), ops()...)
	if !errors.Is(err, client.ErrUnknownCode) || !errors.Is(err, client.ErrNotDone) || !errors.Is(err, client.ErrInvalid) {
		t.Errorf("an unknown name: %v", err)
	}
	if a, err := n.c.Account(t.Context(), "alice"); a.GetPosted() != 1000 {
		t.Errorf("alice is %v, %v", a, err)
	}
	if _, err := n.c.NameCode(t.Context(), "usd", 102, "whisper"); err != nil {
		t.Fatal(err)
	}
	n.wantCode(102, "whisper", ops()...)

	for says, change := range map[string]func(*ballastv1.Operation){
		"found both":           func(op *ballastv1.Operation) { op.Code = 101 },
		"begins with a letter": func(op *ballastv1.Operation) { op.CodeName = "101" },
		"does not exist":       func(op *ballastv1.Operation) { op.GetDebit().Account = "nobody" },
		"ledger eur has no":    func(op *ballastv1.Operation) { op.GetDebit().Account, op.CodeName = "eve", "whisper" },
	} {
		op := client.NewDebit("alice", 1, client.ID("c"), client.WithCodeName("gpt-4"))
		change(op)
		_, err := n.Money.Submit(t.Context(), &ballastv1.SubmitRequest{Operations: []*ballastv1.Operation{op}})
		servertest.WantFailure(t, err, codes.InvalidArgument, "operations[0].code", says)
	}
}

func TestBadNamings(t *testing.T) {
	n, ctx := openNamedCodes(t), t.Context()
	failure := func(_ any, err error) error { return err }
	for i, c := range []struct{ got, want error }{
		{failure(n.c.NameCode(ctx, "usd", 0, "none")), client.ErrInvalid},
		{failure(n.c.NameCode(ctx, "usd", 5, "4o")), client.ErrInvalid},
		{failure(n.c.NameCode(ctx, "chf", 5, "fee")), client.ErrUnknownLedger},
		{failure(n.c.NameCode(ctx, "usd", 101, "fee")), client.ErrCodeTaken},
		{failure(n.c.RenameCode(ctx, "usd", "fee", "charge")), client.ErrUnknownCode},
		{failure(n.c.RenameCode(ctx, "usd", "gpt-4", "")), client.ErrInvalid},
		{failure(n.c.Codes(ctx, "chf")), client.ErrUnknownLedger},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("case %d: %v, want %v", i, c.got, c.want)
		}
	}
	if all, err := n.c.Codes(ctx, "usd"); len(all) != 1 || all.Name(101) != "gpt-4" || all.Name(7) != "" {
		t.Errorf("the codes are %v, %v", all, err)
	}
}

// A filtered statement equals the whole one without the other entries, in both directions and with
// any size of page. A page does not look further than its limit.
func TestFilteredStatementsSkipNothingInBulk(t *testing.T) {
	long.Sweep(t)
	n, random := openNamedCodes(t), rand.New(rand.NewPCG(4, 7))
	n.do(client.NewCredit("alice", 1, client.WithReference("first")))
	for range 3 {
		ops := make([]*ballastv1.Operation, 4000)
		for i := range ops {
			ops[i] = client.NewCredit([]string{"alice", "eve"}[random.IntN(20)/19], 1, client.WithReference(fmt.Sprint("r", random.IntN(3))))
			if random.IntN(400) == 0 {
				ops[i].Code = 101
			}
		}
		n.do(ops...)
	}
	read := func(of client.Stretch, size uint32) (all []*ballastv1.Entry) {
		for e, err := range n.c.History(t.Context(), "alice", of, client.WithPageSize(size)) {
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, e)
		}
		return all
	}
	whole := read(client.Stretch{}, 1000)
	for _, c := range []struct {
		of   client.Stretch
		code uint32
		size uint32
	}{
		{client.Stretch{Code: "gpt-4"}, 101, 1},
		{client.Stretch{Code: "101", Reference: "r1", After: 700, Before: 11_000}, 101, 3},
		{client.Stretch{Code: "0", Before: 3000}, 0, 500},
		{client.Stretch{Reference: "first"}, 0, 1000},
	} {
		want := slices.DeleteFunc(slices.Clone(whole), func(e *ballastv1.Entry) bool {
			outside := e.GetSequence() <= c.of.After || c.of.Before > 0 && e.GetSequence() >= c.of.Before
			return outside || c.of.Code != "" && e.GetCode() != c.code || c.of.Reference != "" && e.GetReference() != c.of.Reference
		})
		for _, c.of.Forward = range []bool{false, true} {
			got := read(c.of, c.size)
			if len(want) == 0 || !slices.EqualFunc(got, want, func(a, b *ballastv1.Entry) bool { return a.GetSequence() == b.GetSequence() }) {
				t.Errorf("%+v: %d entries, want %d", c.of, len(got), len(want))
			}
			slices.Reverse(want)
		}
	}
	page, err := n.c.StatementPage(t.Context(), "alice", client.Stretch{Reference: "first"})
	if err != nil || len(page.GetEntries()) > 0 || page.GetNextBeforeSequence() < whole[money.MaxFiltered-1].GetSequence() {
		t.Errorf("the first page is %v, %v; want an empty one that ends within %d entries", page, err, money.MaxFiltered)
	}
	if _, err := n.c.StatementPage(t.Context(), "alice", client.Stretch{Code: "whisper"}); !errors.Is(err, client.ErrUnknownCode) {
		t.Errorf("an unknown name: %v", err)
	}
	if _, err := n.c.StatementPage(t.Context(), "nobody", client.Stretch{Code: "gpt-4"}); !errors.Is(err, client.ErrUnknownAccount) {
		t.Errorf("an unknown account: %v", err)
	}
}

// The entries of a code are those that usage counts under it, so that both have the same sum.
func TestAFilteredStatementHasWhatUsageCounts(t *testing.T) {
	n := openNamedCodes(t)
	gpt, terms := client.WithCodeName("gpt-4"), client.HoldTerms{Timeout: time.Hour}
	charge := n.do(client.NewDebit("alice", 30, gpt), client.NewDebit("alice", 1),
		client.NewHold("alice", 200, terms, gpt, client.ID("coded")), client.NewHold("alice", 2, terms, client.ID("plain")))[0]
	n.do(client.NewCaptureAll("coded"), client.NewCaptureAll("plain"),
		client.NewReversePart(charge.GetSequence(), 10))
	usage, err := n.c.Usage(t.Context(), "alice", nil)
	if err != nil || len(usage.GetCodes()) != 2 {
		t.Fatalf("%v, %v", usage, err)
	}
	for _, code := range usage.GetCodes() {
		var net int64
		for e, err := range n.c.History(t.Context(), "alice", client.Stretch{Code: fmt.Sprint(code.GetCode())}) {
			switch {
			case err != nil:
				t.Fatal(err)
			case e.GetCreditAccount() == "@usd/debits":
				net += e.GetAmount()
			case e.GetDebitAccount() == "@usd/debits":
				net -= e.GetAmount()
			}
		}
		if want := code.GetSums().GetUsed() - code.GetSums().GetRefunded(); net != want {
			t.Errorf("the entries of code %d add up to %d, and its usage to %d", code.GetCode(), net, want)
		}
	}
}

func TestOnlyACapturesOverrunInheritsACode(t *testing.T) {
	n := openNamedCodes(t)
	check := func(what string, sequence uint64, inherits bool, code uint32) {
		t.Helper()
		e, err := n.c.Entry(t.Context(), sequence)
		if err != nil || (e.InheritedCode != nil) != inherits || e.GetInheritedCode() != code {
			t.Errorf("%s: the entry is %v, %v; want inherits %t, code %d", what, e, err, inherits, code)
		}
	}
	overrun := func() uint64 { return n.do(client.NewDebit("alice", 1, client.WithOverrun()))[0].GetSequence() }
	reverse := func(sequence uint64) uint64 { return n.do(client.NewReverseAll(sequence))[0].GetSequence() }

	check("an overrun after another account's entry", overrun(), false, 0)
	check("an overrun after its own account's entry", overrun(), false, 0)
	check("the reversal of such an overrun", reverse(overrun()), true, 0)
	for _, code := range []uint32{0, 101} {
		hold := fmt.Sprint("hold-", code)
		n.do(client.NewHold("alice", 5, client.HoldTerms{}, client.ID(hold), client.WithCode(code)))
		capture := n.do(client.NewCapture(hold, 8, client.WithOverrun()))[0].GetSequence()
		check("a capture", capture, true, code)
		check("the capture's excess", capture+1, true, code)
		check("an overrun after the excess", overrun(), false, 0)
		check("the reversal of the excess", reverse(capture+1), true, code)
	}
}
