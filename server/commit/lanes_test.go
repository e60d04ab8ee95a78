package commit

import (
	"slices"
	"testing"
)

func TestACallerThatFillsTheQueueLeavesOthersTheirTurn(t *testing.T) {
	q := newQueue(&CoalescerConfig{QueueOps: 320, QueueBytes: 1 << 20, ProposalOps: 10, ProposalBytes: 1 << 20})
	push := func(caller string, count int) (queued int) {
		for q.push(&pending{Caller: caller, Count: count, ctx: t.Context()}) == nil {
			queued += count
		}
		return queued
	}
	if bulk, shop := push("bulk", 10), push("shop", 1); bulk != 320 || shop != 10 {
		t.Fatalf("the first caller has queued %d operations and the second %d, want 320 and 10", bulk, shop)
	}
	for _, want := range [][]string{{"bulk"}, slices.Repeat([]string{"shop"}, 10), {"bulk"}, {"bulk"}} {
		var got []string
		for _, p := range q.take() {
			got = append(got, p.Caller)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("a proposal has the requests of %v, want %v", got, want)
		}
	}
}
