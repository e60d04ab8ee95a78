package client

import (
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/unindexed"
)

// Otherwise one queued refund would let a client that bills later skip all checks of balances.
func TestAnUnfinishedIndexOfHoldsIsNoOutage(t *testing.T) {
	status := &StatusError{Code: codes.Unavailable}
	if !isOutage(&NotDoneError{Cause: status}) {
		t.Error("an unavailable cluster is not an outage")
	}
	status.Reason = unindexed.Reason
	if isOutage(&NotDoneError{Cause: status}) {
		t.Error("the unfinished index is an outage")
	}
}
