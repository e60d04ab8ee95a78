package ledger

import (
	"fmt"
	"strings"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// The newest refusals of an account are found with what was asked and what was there. A caller that
// is refused tens of thousands of times takes none of them from others.
func TestRefusals(t *testing.T) {
	st, long := newStory(t), strings.Repeat("order", 51)
	st.run([]string{
		"version-2", "settings budget=5MiB share=50", "create-ledger usd USD 2 id=l1", "create-account alice usd id=c1",
		"create-account bob usd id=c2",
		"credit alice 100 id=p1", "at 1s", "debit alice 300 id=first",
		"transfer alice bob 400 id=0190a0b0-c0d0-7000-8000-000000000001 ref=order_7",
		"debit alice 500 id=an-id-of-more-than-16-bytes", "debit alice 600 id=an-id-of-more-than-16-bytes-2 ref=" + long, "debit alice 50 id=p2",
	})
	refusals := func() string {
		var out strings.Builder
		for _, r := range st.s.Refusals([]byte("alice"), 0, 20) {
			fmt.Fprintf(&out, "%s code %d %q %q %d of %d\n", st.since(r.Time), r.Code, r.ID, r.Reference, r.Asked, r.Available)
		}
		return out.String()
	}
	want := `1s code 15 "an-id-of-more-than-16-bytes-2" "` + long + `" 600 of 100
1s code 15 "an-id-of-more-than-16-bytes" "" 500 of 100
1s code 15 "0190a0b0-c0d0-7000-8000-000000000001" "order_7" 400 of 100
1s code 15 "first" "" 300 of 100
`
	if got := refusals(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	for _, text := range []string{"an-id-of-more-than-16-bytes", "0190A0B0-C0D0-7000-8000-000000000001", "order_7", "first", long} {
		all, others := 0, 0
		for bucket := range RefusalBuckets {
			all += len(st.s.RefusedFor([]byte(text), []string{"eur", "usd"}, bucket, 0, 20))
			others += len(st.s.RefusedFor([]byte(text), []string{"eur"}, bucket, 0, 20))
		}
		if all != 1 || others != 0 {
			t.Errorf("%d refusals are found for %s, and %d in another ledger", all, text, others)
		}
	}
	st.run([]string{"at 2s", "flood 40000 debit bob 1 id=f", "restart"})
	if got := refusals(); got != want {
		t.Errorf("after bob's\n%swant\n%s", got, want)
	}
	if n := len(st.s.Refusals([]byte("bob"), 0, 20)); n != 20 {
		t.Errorf("bob has %d, want 20", n)
	}
	if n := len(st.s.Refusals([]byte("nobody"), 0, 20)); n != 0 {
		t.Errorf("an account that does not exist has %d", n)
	}
}

// A caller that is refused again and again takes a bounded part of the state, and no answer from
// others.
func TestRefusalsAreBounded(t *testing.T) {
	st := newStory(t)
	st.run([]string{
		"version-2", "settings budget=5MiB share=50", "create-ledger usd USD 2 id=l1", "create-account alice usd id=c1",
		"create-account bob usd id=c2",
		"credit alice 100 id=p1", "debit alice 300 id=first", "flood 3000 debit bob 1 id=f",
	})
	ids, bytes := st.s.RememberedIDs(), st.s.space.Bytes()
	st.run([]string{"flood 9000 debit bob 1 id=g"})
	if now, grown := st.s.RememberedIDs(), st.s.space.Bytes(); now != ids || grown != bytes {
		t.Errorf("%d ids and %d bytes after 3,000 refusals, %d and %d after 12,000", ids, bytes, now, grown)
	}
	if r, known := st.s.Operation([]byte("first")); !known || r.Code != CodeInsufficientFunds {
		t.Errorf("alice's refusal: known %v, code %d", known, r.Code)
	}
}

// A job that repeats a refused invoice gets the same answer again. That is one refusal.
func TestRepeatsAreOneRefusal(t *testing.T) {
	st := newIDs(t, true)
	first := st.now
	for range 30 {
		st.must(CodeInsufficientFunds, st.do(debitOf("invoice", 50)))
		st.now += second
	}
	if list := st.s.Refusals([]byte("a"), 0, 20); len(list) != 1 || list[0].Time != first {
		t.Errorf("%+v", list)
	}
}

// A refusal that moves to the tail of its queue keeps its texts.
func TestCarriedRefusalKeepsItsTexts(t *testing.T) {
	st := newIDs(t, true)
	st.s.ids.SetLimits(ids.Limits{Done: ids.LimitsOf(st.s.settings).Done, Bucket: 32})
	op := debitOf("an id of more than sixteen bytes", 99)
	op.IssuedAt, op.Reference = st.now+30*second, []byte("order 7")
	st.must(CodeInsufficientFunds, st.do(op))
	for i := range 32 {
		st.now++
		st.do(debitOf(fmt.Sprint(i), 50))
	}
	for _, r := range st.s.Refusals([]byte("a"), 0, 100) {
		if r.Asked == 99 && (r.ID != string(op.ID) || r.Reference != "order 7") {
			t.Errorf("listed with id %q and reference %q", r.ID, r.Reference)
		}
	}
}
