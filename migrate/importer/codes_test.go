package importer

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// codeRecorder notes the code that each credit was sent with.
type codeRecorder struct {
	*fakeStore
	guard sync.Mutex
	sent  map[int64]uint32 // by amount
}

func (s *codeRecorder) Submit(ctx context.Context, ops ...*ballastv1.Operation) ([]*ballastv1.Result, error) {
	s.guard.Lock()
	for _, op := range ops {
		if op.GetCredit() != nil {
			s.sent[op.GetCredit().GetAmount()] = op.GetCode()
		}
	}
	s.guard.Unlock()
	return s.fakeStore.Submit(ctx, ops...)
}

func TestCodesOfRows(t *testing.T) {
	const rows = "id,account,amount,model\na,alice,1,gpt-4\nb,alice,2, gpt4 \nc,alice,3,4294967295\nd,alice,4,\n"
	run := func(content string, change func(*Options)) (map[int64]uint32, error) {
		store, options := &codeRecorder{fakeStore: newFakeStore(), sent: map[int64]uint32{}}, optionsFor(writeFile(t, content))
		options.Mapping = Mapping{ID: "id", Account: "account", Amount: "amount", KindIs: "credit", Code: "model", CodeIs: "whisper"}
		notInCents(&options)
		change(&options)
		_, err := Run(t.Context(), store, options)
		return store.sent, err
	}
	want := map[int64]uint32{100: 101, 200: 101, 300: 1<<32 - 1, 400: 102}
	if sent, err := run(rows, func(*Options) {}); err != nil || !maps.Equal(sent, want) {
		t.Errorf("sent %v, %v", sent, err)
	}
	if sent, err := run(rows, func(o *Options) { o.Total, o.Code = true, "" }); err != nil || !maps.Equal(sent, map[int64]uint32{1000: 102}) {
		t.Errorf("a total: sent %v, %v", sent, err)
	}
	sent, err := run(rows+"e,alice,5,gpt-5\n", func(*Options) {})
	if _, bad := errors.AsType[*BadRowsError](err); !bad || len(sent) > 0 || !strings.Contains(err.Error(), "line 6: ledger czk has no") {
		t.Errorf("an unknown name: sent %v, %v", sent, err)
	}
	for says, change := range map[string]func(*Options){
		"--code-is: ledger czk has no": func(o *Options) { o.CodeIs = "gpt-5" },
		"cannot keep their codes":      func(o *Options) { o.Total = true },
		"column of the code":           func(o *Options) { o.Code = "product" },
	} {
		sent, err := run(rows, change)
		if _, usage := errors.AsType[*UsageError](err); !usage || len(sent) > 0 || !strings.Contains(err.Error(), says) {
			t.Errorf("sent %v, %v; want %q", sent, err, says)
		}
	}
}
