package format

import (
	"bytes"
	"testing"

	"github.com/ballastdb/ballast/internal/limits"
)

func TestLabelsGolden(t *testing.T) {
	op := Operation{
		Kind: KindSetLabels, IfLabels: NewLabels(map[string]string{"t": "y"}),
		Terms: &Terms{Labels: NewLabels(map[string]string{"plan": "pro", "a": "b"}), RemovedLabels: NewLabelKeys([]string{"x", "x"})},
	}
	const want = "\x05" + "\x04\x01\x01ty" + "\x80\x80\x80\x18" + "\x0d\x01\x01ab\x04\x03planpro" + "\x03\x01\x00x"
	if got := AppendTerms(nil, &op); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
	var back Operation
	if rest, ok := DecodeTerms([]byte(want), &back); !ok || len(rest) > 0 || string(AppendTerms(nil, &back)) != want {
		t.Errorf("decoded %+v", back)
	}
}

// Valid labels have one encoding, and are exactly those that callers may send.
func FuzzLabels(f *testing.F) {
	f.Add([]byte(NewLabels(map[string]string{"plan": "pro", "name": "Émile"})))
	f.Add([]byte("\x01\x01b1\x01\x01a2"))
	f.Add([]byte("\x01\x02a\xc2\x85"))
	f.Add([]byte("\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		labels := Labels(b)
		canonical := limits.CheckLabels(labels.Map()) == nil && bytes.Equal(NewLabels(labels.Map()), b)
		if labels.Valid() != canonical {
			t.Errorf("%q is valid: %v", b, labels.Valid())
		}
		if canonical && (!labels.Includes(labels) || !labels.Keys().validKeys() || len(labels.Merge(nil, labels.Keys())) > 0) {
			t.Errorf("%q does not include itself, or keeps a label when all are removed", b)
		}
	})
}
