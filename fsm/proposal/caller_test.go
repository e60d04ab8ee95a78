package proposal

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/fsm/format"
)

// operationsWithCallers has what version 4 of the format adds: four runs, the first of two
// operations.
func operationsWithCallers() []format.Operation {
	ops := sampleOperations()[:5]
	for i, caller := range []string{"cert:billing", "cert:billing", "token:shop", "console:anna", "token:shop"} {
		ops[i].Caller = []byte(caller)
	}
	ops[2].Linked = false
	return ops
}

func TestCallersRoundTrip(t *testing.T) {
	var d Decoder // kept, to find what one proposal leaves behind for the next
	callers := rapid.SampledFrom([]string{"", "token:a", "token:b", strings.Repeat("c", format.MaxCallerLen)})
	rapid.Check(t, func(t *rapid.T) {
		version := rapid.Uint32Range(3, 4).Draw(t, "cluster version")
		ops := make([]format.Operation, rapid.IntRange(1, 20).Draw(t, "count"))
		for i := range ops {
			ops[i] = drawOperation(t)
			ops[i].Caller = []byte(callers.Draw(t, "caller"))
		}
		p, err := d.Decode(encodeAt(t, version, ops))
		if err != nil || len(p.Operations) != len(ops) {
			t.Fatalf("%d operations, %v; want %d", len(p.Operations), err, len(ops))
		}
		for i := range ops {
			if version < 4 {
				ops[i].Caller = nil
			}
			if !sameOperation(&ops[i], &p.Operations[i]) {
				t.Fatalf("operation %d decodes to\n%+v, want\n%+v", i, p.Operations[i], ops[i])
			}
		}
	})
}

func TestOlderVersionsHaveTheSameBytesWithCallers(t *testing.T) {
	named, unnamed := operationsWithCallers(), operationsWithCallers()
	for i := range unnamed {
		unnamed[i].Caller = nil
	}
	for version := uint32(1); version < 4; version++ {
		if got, want := encodeAt(t, version, named), encodeAt(t, version, unnamed); !bytes.Equal(got, want) {
			t.Errorf("version %d has\n%x, want\n%x", version, got, want)
		}
	}
}

func TestRunHasItsNameOnceAndDecodesWithoutAllocation(t *testing.T) {
	data := encodeAt(t, 4, operationsWithCallers())
	if n := bytes.Count(data, []byte("cert:billing")); n != 1 {
		t.Errorf("the name of a run of two requests is there %d times", n)
	}
	var d Decoder
	if n := testing.AllocsPerRun(100, func() { _, _ = d.Decode(data) }); n != 0 {
		t.Errorf("%v allocations for a proposal, want none", n)
	}
}

func TestDamagedRunsAreCorrupt(t *testing.T) {
	op := string(AppendOperation(nil, &sampleOperations()[3]))
	for name, body := range map[string]string{
		"":                      "\x01a\x01\x00" + op + "\x01b\x01\x00" + op,
		"the same caller twice": "\x01a\x01\x00" + op + "\x01a\x01\x00" + op,
		"an empty run":          "\x01a\x00\x00" + "\x01b\x02\x00" + op + op,
		"too many operations":   "\x01a\x03\x00" + op + op + op,
		"too few operations":    "\x01a\x01\x00" + op,
		"a name too long":       "\x51" + strings.Repeat("a", 81) + "\x02\x00" + op + op,
	} {
		_, err := new(Decoder).Decode(finish(append(begin(nil, KindOperations, 4), body...), sampleTime, 2))
		if sound := name == ""; sound && err != nil || !sound && !errors.Is(err, ErrCorrupt) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestLargestRequestFitsWithTheLongestName(t *testing.T) {
	b := NewBuilder(4)
	b.SetCaller(strings.Repeat("c", format.MaxCallerLen+1))
	if err := b.Add(make([]byte, minOperation), 1); err == nil {
		t.Error("a name above the limit is accepted")
	}
	b.SetCaller(strings.Repeat("c", format.MaxCallerLen))
	if err := b.Add(make([]byte, MaxRequestBytes), 1); err != nil || b.Len() != HardMaxBytes {
		t.Errorf("%v, %d bytes; want %d", err, b.Len(), HardMaxBytes)
	}
}

func TestRequestsAreMarkedFromVersion11(t *testing.T) {
	one := AppendOperation(nil, &operationsWithCallers()[0])
	for version, want := range map[uint32]string{format.Version10: "|||||||||", format.Version11: "|||++|+||"} {
		b := NewBuilder(version)
		b.SetCaller("token:a")
		for _, n := range []int{1, 1, 3, 2, 1, 1} {
			if err := b.Add(bytes.Repeat(one, n), n); err != nil {
				t.Fatal(err)
			}
		}
		data := b.Finish(sampleTime)
		p, err := new(Decoder).Decode(data)
		got := ""
		for i := range p.Operations {
			got += map[bool]string{false: "|", true: "+"}[p.Operations[i].ContinuesRequest()]
		}
		if err != nil || got != want {
			t.Errorf("version %d: requests %s, want %s: %v", version, got, want, err)
		}
		// The third run has the count 2, with its highest bit set.
		if has := bytes.Contains(data, []byte("\x07token:a\x02\x80")); has != (version == format.Version11) {
			t.Errorf("version %d: the proposal is %x", version, data)
		}
	}
}
