package client

import (
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/testing/protofields"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The generated code can read the frames that are joined by hand.
func TestFramesAreRequests(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := &ballastv1.SubmitStreamRequest{
			Tag:     rapid.Uint64Range(1, 1<<63).Draw(t, "tag"),
			Timeout: rapid.Int64Range(1, 1<<62).Draw(t, "timeout"),
		}
		f := newFrame(want.Tag, time.Duration(want.Timeout), 0)
		for range rapid.IntRange(0, 3).Draw(t, "callers") {
			var ops []*ballastv1.Operation
			for range rapid.IntRange(1, 3).Draw(t, "operations") {
				ops = append(ops, drawValid(t))
			}
			encoded, err := encodeOperations(ops)
			if err != nil {
				t.Fatal(err)
			}
			f = append(f, encoded...)
			want.Operations = append(want.Operations, ops...)
		}
		buffers, err := newFrameCodec().Marshal(f)
		if err != nil {
			t.Fatal(err)
		}
		got := &ballastv1.SubmitStreamRequest{}
		if err := proto.Unmarshal(buffers.Materialize(), got); err != nil || !proto.Equal(got, want) {
			t.Fatalf("read %v, %v; want %v", got, err, want)
		}
	})
}

func TestEveryFieldOfAnOperationIsSent(t *testing.T) {
	for _, usual := range []*ballastv1.Operation{NewCredit("a", 1), NewDebit("a", 1), NewTransfer("a", "b", 1)} {
		for field, op := range protofields.Each(usual) {
			encoded, err := encodeOperations([]*ballastv1.Operation{op})
			sent := &ballastv1.SubmitStreamRequest{}
			if err := errors.Join(err, proto.Unmarshal(encoded, sent)); err != nil {
				t.Fatalf("%s: %v", field, err)
			}
			op.RetryRefused = false // Submit turns it into an attempt number
			if !proto.Equal(sent.GetOperations()[0], op) {
				t.Errorf("%s is lost: encode it in appendSimple, or leave such operations to the generated code", field)
			}
		}
	}
}

// drawValid returns one of the kinds that appendSimple encodes, or a hold for all the others.
func drawValid(t *rapid.T) *ballastv1.Operation {
	text := func(label string, limit int) string {
		return rapid.SampledFrom([]string{"a", "a b", "é", "日本", strings.Repeat("x", limit)}).Draw(t, label)
	}
	account, amount := text("account", limits.Account), rapid.Int64Min(1).Draw(t, "amount")
	op := rapid.SampledFrom([]*ballastv1.Operation{
		NewCredit(account, amount), NewDebit(account, amount), NewTransfer(account, "b", amount),
		NewHold(account, amount, HoldTerms{Timeout: time.Minute}),
	}).Draw(t, "kind")
	op.Id = text("id", limits.ID)
	op.IssuedAt = rapid.Int64Min(1).Draw(t, "issued_at")
	op.IfVersion = rapid.Uint64().Draw(t, "if_version")
	if rapid.Bool().Draw(t, "has a reference") {
		op.Reference = text("reference", limits.Reference)
	}
	return op
}
