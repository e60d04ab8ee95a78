package ledger

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// labelsIn reads "plan=pro name=Ann".
func labelsIn(text string) format.Labels {
	labels := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(pair, "=")
		labels[key] = value
	}
	return format.NewLabels(labels)
}

func relabel(id, account, set string, remove ...string) format.Operation {
	return format.Operation{
		ID: []byte(id), Kind: format.KindSetLabels, Credit: []byte(account),
		Terms: &format.Terms{Labels: labelsIn(set), RemovedLabels: format.NewLabelKeys(remove)},
	}
}

func ifLabels(op format.Operation, labels string) format.Operation {
	op.IfLabels = labelsIn(labels)
	return op
}

func (c *cluster) wantLabels(account, want string) {
	c.Helper()
	for _, s := range []*State{c.s, reload(c, c.s)} {
		if a, _ := s.Account([]byte(account)); !bytes.Equal(a.Labels, labelsIn(want)) {
			c.Errorf("%s has the labels %v, want %s", account, a.Labels.Map(), want)
		}
	}
}

func TestLabelsAreMerged(t *testing.T) {
	c := newCluster(t, format.Version7)
	c.want(format.CodeApplied, relabel("", "a", "plan=free trial=yes"))
	c.want(format.CodeApplied, relabel("", "a", "plan=pro name=Ann", "trial", "unknown"))
	c.wantLabels("a", "name=Ann plan=pro")
	c.wantLabels("b", "")
	if e := c.history[len(c.history)-1].More(); !slices.Equal(e.Terms.Labels.KeyList(), []string{"name", "plan"}) ||
		!slices.Equal(e.Terms.RemovedLabels.KeyList(), []string{"trial", "unknown"}) || e.Effect != nil {
		t.Errorf("the entry has %+v and %+v", e.Terms, e.Effect)
	}
	c.want(format.CodeApplied, relabel("", "a", "plan=pro", "trial"))
	if !c.history[len(c.history)-1].More().Effect.Unchanged {
		t.Error("the same labels count as a change")
	}

	many := ""
	for i := range format.MaxLabels - 2 {
		many += fmt.Sprintf(" k%d=%s", i, strings.Repeat("v", 200))
	}
	c.want(format.CodeApplied, relabel("", "a", many))
	c.want(format.CodeTooManyLabels, relabel("", "a", "more=x"))
	c.want(format.CodeApplied, relabel("", "a", "more=x", "name"))
	c.wantLabels("a", many+" more=x plan=pro")

	child := format.Operation{Kind: format.KindCreateAccount, Credit: []byte("key"), Terms: &format.Terms{Parent: []byte("a")}}
	child.Terms.Labels = labelsIn("team=web")
	c.want(format.CodeApplied, child)
	c.want(format.CodeApplied, format.Operation{Kind: format.KindCloseAccount, Credit: []byte("key")})
	c.want(format.CodeApplied, relabel("", "key", "left=2027"))
	c.wantLabels("key", "left=2027 team=web")
	c.want(format.CodeUnknownAccount, relabel("", "nobody", "plan=pro"))
}

func TestAGroupSeesItsOwnLabels(t *testing.T) {
	c := newCluster(t, format.Version7)
	c.want(format.CodeApplied, relabel("", "a", "plan=pro"))
	c.want(format.CodeLabelMismatch, ifLabels(debit("", "a", 1), "plan=free"))
	c.want(format.CodeLabelMismatch, ifLabels(credit("", "b", 1), "plan=pro"))
	c.want(format.CodeLabelMismatch, relabel("", "a", "", "plan"), ifLabels(debit("", "a", 1), "plan=pro"))
	c.wantLabels("a", "plan=pro")
	c.wantBalance("a", 1000)

	c.want(format.CodeApplied, ifLabels(relabel("", "a", ""), "plan=pro"), credit("", "b", 1))
	c.want(format.CodeApplied, relabel("", "a", "", "plan"), relabel("", "a", "plan=team x=1"), relabel("", "a", "", "x"),
		ifLabels(debit("", "a", 1), "plan=team"))
	c.wantLabels("a", "plan=team")
	c.wantBalance("a", 999)
	c.wantBalance("b", 1001)
}

// Neither an entry nor a remembered answer depends on a value, so no hash gives a value away.
func TestValuesAreNoPartOfHistory(t *testing.T) {
	play := func(value string) (*cluster, [][]format.Operation) {
		c := newCluster(t, format.Version7)
		opening := format.Operation{ID: []byte("1"), Kind: format.KindCreateAccount, Credit: []byte("c"), Ledger: []byte("usd")}
		opening.Terms = &format.Terms{Labels: labelsIn("email=" + value)}
		units := [][]format.Operation{
			{opening},
			{relabel("2", "a", "email="+value)},
			{ifLabels(debit("3", "a", 1), "email="+value)},
			{relabel("4", "b", "name="+value), ifLabels(credit("5", "b", 1), "name="+value)},
		}
		for _, unit := range units {
			c.want(format.CodeApplied, unit...)
		}
		c.want(format.CodeLabelMismatch, ifLabels(debit("", "a", 1), "name="+value))
		c.want(format.CodeApplied, relabel("", "a", "", "email"), relabel("", "b", "", "name"), relabel("", "c", "", "email"))
		return c, units
	}
	c, _ := play("ann@example.com")
	other, retries := play("bob@example.org")
	if c.s.JournalHash() != other.s.JournalHash() || c.s.Space().Digest() != other.s.Space().Digest() {
		t.Error("the history or the state depends on a value that was removed")
	}
	for range 2 {
		for _, unit := range retries {
			if r := c.want(format.CodeApplied, unit...); !r.Replayed {
				t.Errorf("the retry of %s with another value got %+v", unit[0].ID, r)
			}
		}
		c.want(format.CodeConflict, relabel("2", "a", "name=x"))
		c.forget() // the second round is answered from history
	}
	c.wantLabels("a", "")
	c.wantBalance("a", 999)
}

func TestErasuresAreNoted(t *testing.T) {
	c := newCluster(t, format.Version7)
	for _, step := range []struct {
		what   string
		erases bool
		unit   []format.Operation
	}{
		{"new labels", false, []format.Operation{relabel("first", "a", "plan=pro name=Ann")}},
		{"the same and one more", false, []format.Operation{relabel("", "a", "plan=pro x=1")}},
		{"a condition that holds", false, []format.Operation{ifLabels(debit("", "a", 1), "name=Ann")}},
		{"a refusal without values", false, []format.Operation{debit("", "a", 5000)}},
		{"a replaced value", true, []format.Operation{relabel("", "a", "plan=team")}},
		{"a removal", true, []format.Operation{relabel("", "a", "", "name")}},
		{"a removal of what was never committed", true, []format.Operation{relabel("", "a", "", "email")}},
		{"the same for an account", true, []format.Operation{relabel("", "nobody", "", "email")}},
		{"a retry", true, []format.Operation{relabel("first", "a", "plan=pro name=Ann")}},
		{"a condition that fails", true, []format.Operation{ifLabels(debit("", "a", 1), "name=Ann")}},
		{"a refused group", true, []format.Operation{relabel("", "b", "name=Bob"), debit("", "a", 5000)}},
		{"a value that its group removes", true, []format.Operation{relabel("", "b", "name=Bob"), relabel("", "b", "", "name")}},
	} {
		c.do(step.unit...)
		if erased := c.s.NewestErasure() == c.index; erased != step.erases || reload(t, c.s).NewestErasure() != c.s.NewestErasure() {
			t.Errorf("%s: the newest erasure is at %d, and the index is %d", step.what, c.s.NewestErasure(), c.index)
		}
	}
}

// A state that is loaded again and again must choose the same records as one that keeps running.
func TestLabelsAgainstAModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	c, reloaded := newCluster(t, format.Version7), newCluster(t, format.Version7)
	model := map[string]map[string]string{}
	for i := range 150 {
		model[fmt.Sprint("c", i)] = map[string]string{}
		c.open(fmt.Sprint("c", i), 0)
		reloaded.open(fmt.Sprint("c", i), 0)
	}
	for i := range 1500 {
		account := fmt.Sprint("c", random.IntN(150))
		key := fmt.Sprint("k", random.IntN(3))
		other := fmt.Sprint("k", random.IntN(3))
		op := relabel(fmt.Sprint(i), account, "", key, other)
		delete(model[account], key)
		delete(model[account], other)
		if key != other {
			model[account][key] = strings.Repeat("é", 1+random.IntN(100))
			op = relabel(fmt.Sprint(i), account, key+"="+model[account][key], other)
		}
		c.want(format.CodeApplied, op)
		reloaded.want(format.CodeApplied, op)
		if i%100 == 0 {
			reloaded.s = reload(t, reloaded.s)
		}
	}
	if c.s.Space().Digest() != reloaded.s.Space().Digest() {
		t.Error("the two states differ")
	}
	var lock sync.Mutex
	pinned := c.s.PinAccounts(&lock)
	c.s.PinLabels(pinned, &lock)
	defer pinned.Close(nil)
	for account, want := range model {
		if a, _ := c.s.Account([]byte(account)); !maps.Equal(a.Labels.Map(), want) {
			t.Errorf("%s has %v, want %v", account, a.Labels.Map(), want)
		}
		c.want(format.CodeApplied, relabel("", account, "k0=later"))
	}
	err := pinned.Each(func() error { return nil }, func(a *Account) error {
		if !maps.Equal(a.Labels.Map(), model[a.ID]) {
			t.Errorf("%s had %v when it was pinned, want %v", a.ID, a.Labels.Map(), model[a.ID])
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

func TestDamagedLabelsAreRefused(t *testing.T) {
	for name, damage := range map[string]func(first, second []byte){
		"a loop":          func(first, second []byte) { copy(second[offLabelNext:][:4], first[offLabelNext:]) },
		"a lost record":   func(first, _ []byte) { first[offLabelFirst] = 0 },
		"another account": func(_, second []byte) { second[offLabelAccount]++ },
		"a long record":   func(first, _ []byte) { first[offLabelLen] = labelBytes },
		"a wrong length":  func(first, _ []byte) { first[offLabelText]++ },
	} {
		c := newCluster(t, format.Version7)
		c.want(format.CodeApplied, relabel("", "a", "name="+strings.Repeat("x", 50)))
		damage(c.s.labels.table.Get(1), c.s.labels.table.Get(0))
		if c.s.Rebuild(page.Alone(func() error { return nil })) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

// BenchmarkLabelMemory reports the memory of a label, among a million accounts with three each.
func BenchmarkLabelMemory(b *testing.B) {
	const accounts = 1_000_000
	heapOf := func(labels func(i int) format.Labels) float64 {
		s, out := New(), Output{}
		s.RaiseVersion(1, storyStart, format.Version7)
		ops := []format.Operation{{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")}}
		for i := range accounts + 1 {
			ops[0].ID = fmt.Append(nil, i)
			ops[0].Attempt = 1
			ops[0].IssuedAt = storyStart
			ops[0].Searched = storyStart
			s.Apply(uint64(i+2), storyStart, ops, &out)
			ops[0] = format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: fmt.Append(nil, "cus_", i)}
			ops[0].Terms = &format.Terms{Labels: labels(i)}
		}
		var memory runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&memory)
		if s.AccountCount() != accounts+2 {
			b.Fatalf("there are %d accounts", s.AccountCount())
		}
		return float64(memory.HeapAlloc)
	}
	for b.Loop() {
		without := heapOf(func(int) format.Labels { return nil })
		with := heapOf(func(i int) format.Labels {
			return labelsIn(fmt.Sprintf("plan=free name=Customer-%d email=user%d@example.com", i, i))
		})
		b.ReportMetric((with-without)/(3*accounts), "B/label")
	}
}
