package dropped

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// After a second restore, half of the group would otherwise be applied, and drop the cap on tries.
func TestEveryOperationOfARenewalBelongsToItsTopUp(t *testing.T) {
	terms := &ballastv1.SetTopUpPolicy{Account: "alice"}
	for _, op := range append(renewal("count-t1", terms), renewal("t1", terms)...) {
		if id := replacedTopUp(&ballastv1.Entry{OperationId: op.GetId()}); id != "t1" {
			t.Errorf("%s belongs to %q", op.GetId(), id)
		}
	}
}
