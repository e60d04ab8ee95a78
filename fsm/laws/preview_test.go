package laws

import (
	"fmt"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// Two ledgers get the calls of a history, each call twice, as after a retry. The first previews
// every call before it applies it. The previews must equal the answers, and the ledgers each other.
func TestPreviewsEqualTheAnswersInBulk(t *testing.T) {
	long.Sweep(t)
	applied := map[format.Kind]bool{}
	codes := map[format.Code]bool{}
	topUps := 0
	for n := range 40 * *times {
		for _, law := range []int{1, 2, 6, 8, 9} {
			_, played := generate(history{law: law, version: newest}, *seed, n)
			p := previewer{t: t, name: fmt.Sprintf("history %d of law %d", n, law), previewed: ledger.New(), plain: ledger.New()}
			for _, c := range played.first.log {
				p.catchUp(c)
				for range 2 * min(1, len(c.ops)) {
					preview := p.previewAndApply(c)
					topUps += len(preview.TopUps)
					for i, res := range preview.Results {
						codes[res.Code] = true
						applied[c.ops[i].Kind] = applied[c.ops[i].Kind] || res.Code == format.CodeApplied
					}
				}
			}
		}
	}
	for _, kind := range format.Kinds() {
		if !applied[kind] {
			t.Errorf("no operation of kind %q was previewed and then took effect", choiceOf(kind).name)
		}
	}
	t.Logf("%d kinds, %d result codes, %d top-ups", len(applied), len(codes), topUps)
	if len(codes) < 20 || topUps < 20 {
		t.Error("the histories have too few refusals or top-ups")
	}
}

type previewer struct {
	t                *testing.T
	name             string
	previewed, plain *ledger.State
	index            uint64
}

// apply applies operations to both ledgers, and returns the output of the one that has previews.
func (p *previewer) apply(now int64, ops []format.Operation) (out ledger.Output) {
	p.index++
	var other ledger.Output
	p.plain.Apply(p.index, now, ops, &other)
	p.previewed.Apply(p.index, now, ops, &out)
	if !slices.Equal(out.Results, other.Results) || p.previewed.Space().Digest() != p.plain.Space().Digest() {
		p.t.Fatalf("%s, call %d: previews have changed the state or the answers:\n%+v\n%+v", p.name, p.index, out.Results, other.Results)
	}
	return out
}

// catchUp does what a leader does before a call: it raises the version, or writes what is due.
func (p *previewer) catchUp(c call) {
	if c.version != 0 {
		p.index++
		p.previewed.RaiseVersion(p.index, c.now, c.version)
		p.plain.RaiseVersion(p.index, c.now, c.version)
	}
	for at, ok := p.plain.NextDue(); ok && at <= c.now; at, ok = p.plain.NextDue() {
		p.apply(c.now, nil)
	}
}

func (p *previewer) previewAndApply(c call) *ledger.Preview {
	p.catchUp(c)
	before := p.previewed.Space().Digest()
	preview, ok := p.previewed.At(c.now).Preview(c.ops)
	if !ok || p.previewed.Space().Digest() != before {
		p.t.Fatalf("%s, call %d: the preview has no answer (%v), or has changed the state", p.name, p.index+1, !ok)
	}
	out := p.apply(c.now, c.ops)
	if !slices.Equal(preview.Results, out.Results) {
		p.t.Fatalf("%s, call %d: previewed %+v, but answered %+v", p.name, p.index, preview.Results, out.Results)
	}
	var opened, foreseen []int64
	for b := out.Entries; len(b) > 0; {
		e, n, err := format.DecodeEntry(b)
		must(err)
		b = b[n:]
		if e.Kind == format.EntryTopUpOpened {
			opened = append(opened, e.TopUp.Amount)
		}
		i := slices.IndexFunc(out.Results, func(r format.Result) bool { return r.Code == format.CodeApplied && r.Sequence == e.Sequence })
		if i >= 0 && effectParts(&preview.Entries[i]) != effectParts(&e) {
			p.t.Fatalf("%s, call %d: previewed %+v, but wrote %+v", p.name, p.index, effectParts(&preview.Entries[i]), effectParts(&e))
		}
	}
	for _, topUp := range preview.TopUps {
		foreseen = append(foreseen, topUp.Amount)
	}
	if !slices.Equal(opened, foreseen) {
		p.t.Fatalf("%s, call %d: previewed the top-ups %v, but opened %v", p.name, p.index, foreseen, opened)
	}
	return preview
}

// effectParts returns the parts of an entry from which an answer takes its effect.
func effectParts(e *format.Entry) string {
	x := e.More()
	parts := fmt.Sprintf("%d %d %+v %+v %+v", e.Kind, e.Amount, x.Effect, x.Grant, x.Chargeback)
	if c := x.Alert; c != nil {
		parts += fmt.Sprint(c.Limit, c.Extra, c.Used)
	}
	return parts
}
