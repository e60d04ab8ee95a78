package codenames

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/limits"
)

func TestRules(t *testing.T) {
	space := page.NewSpace()
	table := New(space, 1)
	for i, step := range []struct {
		change Change
		err    error
		shown  string
	}{
		{Change{"usd", 101, "gpt-4", false}, nil, "gpt-4"},
		{Change{"usd", 101, "gpt-4", false}, nil, "gpt-4"},
		{Change{"usd", 102, "gpt-4", false}, ErrTaken, ""},
		{Change{"eur", 102, "gpt-4", false}, nil, "gpt-4"},
		{Change{"usd", 101, "whisper", false}, ErrNamed, "gpt-4"},
		{Change{"usd", 101, "gpt-4-0613", true}, nil, "gpt-4-0613"},
		{Change{"usd", 101, "gpt-4", false}, nil, "gpt-4-0613"}, // a program that names its codes at every start
		{Change{"usd", 102, "gpt-4", true}, ErrTaken, ""},
		{Change{"usd", 101, "gpt-4", true}, nil, "gpt-4"},
		{Change{"usd", 0, "none", false}, ErrInvalid, ""},
	} {
		c, before := step.change, space.Digest()
		err := table.Apply(uint64(i+1), c)
		if shown := table.Name(c.Ledger, c.Code); !errors.Is(err, step.err) || shown != step.shown {
			t.Errorf("%v: %v and %q, want %v and %q", c, err, shown, step.err, step.shown)
		}
		if err != nil && space.Digest() != before {
			t.Errorf("%v was refused and changed the state", c)
		}
	}
	if got, want := table.Codes("usd"), []Code{{101, "gpt-4", []string{"gpt-4-0613"}}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the codes are %v, want %v", got, want)
	}
	golden := make([]byte, RecordBytes)
	copy(golden, "\x09\x00\x00\x00\x00\x00\x00\x00\x65\x00\x00\x00\x01\x03\x05\x00usd")
	copy(golden[48:], "gpt-4")
	if got := table.table.Get(0); !bytes.Equal(got, golden) {
		t.Errorf("the record is %q, want %q", got, golden)
	}
}

func TestANameNeverChangesItsNumber(t *testing.T) {
	random, table, first := rand.New(rand.NewPCG(1, 2)), New(page.NewSpace(), 1), map[[2]string]uint32{}
	for index := range uint64(2000) {
		c := Change{fmt.Sprint("l", random.IntN(3)), 1 + random.Uint32N(20), fmt.Sprint("n", random.IntN(60)), random.IntN(2) == 0}
		if key := [2]string{c.Ledger, c.Name}; table.Apply(index+1, c) == nil && first[key] == 0 {
			first[key] = c.Code
		}
		if index%100 == 0 {
			before := table.Codes(c.Ledger)
			if err := table.Rebuild(); err != nil || !reflect.DeepEqual(table.Codes(c.Ledger), before) {
				t.Fatalf("rebuilt: %v, %v; want %v", table.Codes(c.Ledger), err, before)
			}
		}
		for key, want := range first {
			if got, _ := table.Number(key[0], key[1]); got != want {
				t.Fatalf("after %v, %v is code %d, and was %d", c, key, got, want)
			}
		}
	}
}

func TestTheLimitIsForEachLedger(t *testing.T) {
	table := New(page.NewSpace(), 1)
	for i := range limits.CodeNames {
		if err := table.Apply(1, Change{"usd", 1, fmt.Sprint("n", i), true}); err != nil {
			t.Fatal(err)
		}
	}
	for c, want := range map[Change]error{{"usd", 2, "more", false}: ErrFull, {"usd", 1, "n7", true}: nil, {"eur", 2, "more", false}: nil} {
		if err := table.Apply(2, c); !errors.Is(err, want) {
			t.Errorf("%v: %v, want %v", c, err, want)
		}
	}
}

func FuzzRebuild(f *testing.F) {
	sample := New(page.NewSpace(), 1)
	if err := sample.Apply(1, Change{"usd", 101, "gpt-4", false}); err != nil {
		f.Fatal(err)
	}
	f.Add(bytes.Clone(sample.table.Get(0)))
	f.Add(bytes.Repeat(sample.table.Get(0), 2))
	f.Add(bytes.Repeat([]byte{0xff}, RecordBytes))
	f.Fuzz(func(t *testing.T, data []byte) {
		table, records := New(page.NewSpace(), 1), len(data)/RecordBytes
		for i := range records {
			slot, rec := table.table.Append(1)
			copy(rec[offCode:], data[i*RecordBytes+offCode:])
			table.table.End(slot, 1)
		}
		if table.Rebuild() != nil {
			return
		}
		for _, of := range table.ledgers {
			records -= len(of.slots)
		}
		if records != 0 {
			t.Errorf("%d records repeat a name, and are accepted", records)
		}
	})
}
