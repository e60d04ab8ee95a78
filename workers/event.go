package workers

import (
	"crypto/sha256"
	"fmt"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// EventID returns the webhook-id of an entry. After a restore another entry may get the same
// sequence number, so the id also depends on the content. An entry that the restore kept has its
// old id. Never change the fields: a retry after an upgrade must have the same id.
func EventID(e *ballastv1.Entry) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %d %q %q %q %d %d %d", e.GetSequence(), e.GetLogTime(), int32(e.GetKind()),
		e.GetOperationId(), e.GetDebitAccount(), e.GetCreditAccount(), e.GetAmount(), e.GetDebitPosted(), e.GetCreditPosted()))
	return fmt.Sprintf("evt_%x", sum[:16])
}
