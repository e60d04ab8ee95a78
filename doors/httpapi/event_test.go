package httpapi

import (
	"encoding/json"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// FuzzWebhookEvent compares an event with the entry as the feed sends it.
func FuzzWebhookEvent(f *testing.F) {
	add := func(e *ballastv1.Entry) {
		wire, err := proto.Marshal(e)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(wire)
	}
	add(&ballastv1.Entry{})
	add(&ballastv1.Entry{
		Sequence: 7, LogTime: 1798555063000000120, Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, Scale: 2, Amount: -5, Reference: `<"é">`,
		Spenders: []string{"a", "b"}, Disputed: new(int64(0)), LowBalance: &ballastv1.LowBalanceAfter{Threshold: 1000},
	})
	fields := new(ballastv1.Entry).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		e := &ballastv1.Entry{Scale: uint32(i % 4)}
		value := e.ProtoReflect().NewField(fields.Get(i))
		switch value.Interface().(type) {
		case int64:
			value = protoreflect.ValueOfInt64(1234)
		case string:
			value = protoreflect.ValueOfString("a&b")
		}
		e.ProtoReflect().Set(fields.Get(i), value)
		add(e)
	}
	f.Fuzz(func(t *testing.T, wire []byte) {
		e := &ballastv1.Entry{}
		if proto.Unmarshal(wire, e) != nil {
			return
		}
		want, err := json.Marshal(object{
			{"type", enumText(e.GetKind().Descriptor(), e.GetKind().Number())},
			{"timestamp", time.Unix(0, e.GetLogTime()).UTC()},
			{"data", render(e.ProtoReflect())},
		})
		if got := WebhookEvent(e); err != nil || string(got) != string(want) {
			t.Errorf("got  %s\nwant %s, %v", got, want, err)
		}
	})
}
