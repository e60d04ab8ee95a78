package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

var must = testcheck.Must

var (
	goldenHistory = History{Cluster: uuid.MustParse("11111111-2222-4333-8444-555555555555"), Epoch: 7}
	goldenPoint   = Point{
		Index: 9, Term: 2, Time: 1769868300000000001, Digest: Hash{1}, Journal: Position{Sequence: 5, Bytes: 400, Hash: Hash{2}},
	}
)

const (
	goldenName   = "log/00000000000000000009-00000000000000000009-20260131T140500.000000001Z-5"
	goldenHeader = `{"name":"11111111-2222-4333-8444-555555555555.7/` + goldenName + `","last_sum":"Aw==","point":{"index":9,"term":2,` +
		`"time":1769868300000000001,"digest":"01000000000000000000000000000000","journal":{"sequence":5,"bytes":400,` +
		`"hash":"02000000000000000000000000000000"}}}`
	// One record of type 4, term 2 and the data "hi", in a zstd frame with one raw block.
	goldenPayload = "28b52ffd" + "200f" + "790000" + "04" + "0200000000000000" + "02000000" + "6869"
)

// goldenObject builds an object by the table in archive/README.md.
func goldenObject(version byte) []byte {
	payload, _ := hex.DecodeString(goldenPayload)
	n := len(goldenHeader)
	b := slices.Concat([]byte("BLSTARCH"), []byte{version, 0, 0, 0, byte(n), byte(n >> 8), 0, 0}, []byte(goldenHeader), payload)
	sum := sha256.Sum256(b)
	return append(b, sum[:]...)
}

func newArchive(t *testing.T) *Archive {
	s, err := store.Open(t.TempDir(), nil)
	must(t, err)
	return &Archive{Store: s, History: goldenHistory}
}

func TestGoldenObject(t *testing.T) {
	a, ctx := newArchive(t), t.Context()
	record := Record{Tag: 4, Number: 2, Data: []byte("hi")}
	_, err := a.WriteLog(ctx, 9, 9, record.Append(nil), []byte{3}, &goldenPoint)
	must(t, err)
	written, err := a.Store.Get(ctx, a.path(goldenName))
	must(t, err)
	if n := prefixBytes + len(goldenHeader); !bytes.Equal(written[:n], goldenObject(1)[:n]) { // zstd may choose other frames
		t.Errorf("wrote %q", written)
	}

	must(t, a.Store.Replace(ctx, a.path(goldenName), goldenObject(1)))
	h, content, err := a.Read(ctx, goldenName)
	must(t, err)
	records, err := Records(content)
	if err != nil || *h.Point != goldenPoint || fmt.Sprint(records) != fmt.Sprint([]Record{record}) {
		t.Errorf("read %+v and %v, %v", h, records, err)
	}

	must(t, a.Store.Replace(ctx, a.path(goldenName), goldenObject(2)))
	if _, err := a.WriteLog(ctx, 9, 9, record.Append(nil), nil, &goldenPoint); !errors.Is(err, ErrNewerVersion) {
		t.Errorf("writing over an object of a newer version gives %v", err)
	}
}

func TestGoldenBase(t *testing.T) {
	const golden = `{"point":{"index":9},"meta":"AQ==","key":"k","pages":[{"table":1,"number":2,"index":3,"checksum":18446744073709551615,` +
		`"pack":0}],"packs":[{"name":"pages/a","pages":4}],"journal":[{"name":"journal/b","from":{"sequence":1},"to":{"sequence":5}}]}`
	b, err := decodeBase([]byte(golden))
	must(t, err)
	samePages := slices.Equal(b.Pages, []Page{{1, 2, 3, 1<<64 - 1, 0}}) && slices.Equal(b.Packs, []Pack{{"pages/a", 4}})
	sameJournal := slices.Equal(b.Journal, []Piece{{"journal/b", Position{Sequence: 1}, Position{Sequence: 5}}})
	if !samePages || !sameJournal || b.Point.Index != 9 || b.Key != "k" || !bytes.Equal(b.Meta, []byte{1}) {
		t.Errorf("read %+v", b)
	}
	if _, err := decodeBase([]byte(strings.Replace(golden, `"pack":0`, `"pack":1`, 1))); err == nil {
		t.Error("a page may lie in a pack that is not listed")
	}
}

func TestEveryFlippedBitIsNoticed(t *testing.T) {
	object := goldenObject(1)
	for bit := range 8 * len(object) {
		object[bit/8] ^= 1 << (bit % 8)
		if _, _, err := unseal(object); err == nil || errors.Is(err, ErrNewerVersion) {
			t.Fatalf("bit %d: %v", bit, err)
		}
		object[bit/8] ^= 1 << (bit % 8)
	}
}

func FuzzFormat(f *testing.F) {
	object := goldenObject(1)
	f.Add(object[:len(object)-sha256.Size])
	f.Add([]byte(goldenName))
	f.Add([]byte(`{"pages":[{"pack":0}],"packs":[{}]}`))
	f.Add(Record{Data: []byte("x")}.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		sum := sha256.Sum256(b)
		_, _, _ = unseal(slices.Concat(b, sum[:]))
		_, _ = decodeBase(b)
		_, _ = parseBaseName(string(b))
		if l, ok := parseLog(string(b)); ok && l.First > l.End.Index {
			t.Errorf("%q is taken for %+v", b, l)
		}
		records, err := Records(b)
		var again []byte
		for _, r := range records {
			again = r.Append(again)
		}
		if err == nil && !bytes.Equal(again, b) {
			t.Errorf("%x is read as %v", b, records)
		}
	})
}

// TestPlansCoverTheLog: whichever way log objects overlap, a plan exists exactly if no entry is
// missing, and it has every entry.
func TestPlansCoverTheLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, held := &Catalog{Archive: &Archive{}}, map[uint64]bool{}
		for first := uint64(1); first < 20; first++ {
			for _, length := range rapid.SliceOfN(rapid.Uint64Range(0, 5), 0, 2).Draw(t, "lengths") {
				c.Logs = append(c.Logs, Log{First: first, End: Moment{Index: first + length}, HasPoint: rapid.Bool().Draw(t, "point")})
				for i := range length + 1 {
					held[first+i] = true
				}
			}
		}
		base := rapid.Uint64Range(0, 5).Draw(t, "base")
		wanted, reachable := base+rapid.Uint64Range(1, 15).Draw(t, "distance"), false
		for end := base + 1; held[end]; end++ {
			reachable = reachable || end >= wanted && slices.ContainsFunc(c.Logs, func(l Log) bool { return l.HasPoint && l.End.Index == end })
		}
		plan, err := c.planFrom(BaseName{Index: base}, nil, Until{Index: wanted})
		if (err == nil) != reachable {
			t.Fatalf("reachable: %v, but the plan is %+v, %v", reachable, plan, err)
		}
		for i := 0; err == nil && i < len(plan.Logs); i++ {
			if plan.Logs[i].First > base+1 || plan.End.Index < wanted {
				t.Fatalf("the plan %+v has a hole, or ends too early", plan)
			}
			base = max(base, plan.Logs[i].End.Index)
		}
	})
}

func TestChoose(t *testing.T) {
	other := History{Cluster: uuid.MustParse("ffffffff-2222-4333-8444-555555555555")}
	old := History{Cluster: goldenHistory.Cluster}
	for _, c := range []struct {
		all       []History
		name      string
		preferred uuid.UUID
		want      History
	}{
		{nil, "", uuid.Nil(), History{}},
		{[]History{old, goldenHistory}, "", other.Cluster, goldenHistory},
		{[]History{old, goldenHistory}, old.String(), uuid.Nil(), old},
		{[]History{old, goldenHistory}, "../x", uuid.Nil(), History{}},
		{[]History{old, goldenHistory, other}, "", uuid.Nil(), History{}},
		{[]History{old, goldenHistory, other}, "", old.Cluster, goldenHistory},
	} {
		if got, err := Choose(c.all, c.name, c.preferred); got != c.want || (err != nil) != (c.want == History{}) {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}

func TestTrialsAreRecorded(t *testing.T) {
	a, newest := newArchive(t), time.Now().Round(0).UTC()
	for _, at := range []time.Time{newest, newest.Add(-time.Hour)} {
		must(t, a.RecordTrial(t.Context(), at, goldenPoint))
	}
	if got, err := a.Verified(t.Context()); err != nil || !got.Equal(newest) {
		t.Errorf("verified at %v, %v; want %v", got, err, newest)
	}
}

func TestSecretKeyIsNotRepeated(t *testing.T) {
	const secret = "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"
	if _, err := EncryptTo([]string{secret}); err == nil || strings.Contains(err.Error(), "GFPY") {
		t.Errorf("a secret key in place of a public one gives %v", err)
	}
}
