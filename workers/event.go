package workers

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// EventID returns the webhook-id of an entry. Never change what goes into it: a retry after an
// upgrade must have the same id.
func EventID(e *ballastv1.Entry) string {
	sum := sha256.Sum256(identityOf(e))
	return "evt_" + hex.EncodeToString(sum[:16])
}

// identityOf returns what tells an event from all others. After a restore another entry may get the
// same sequence number, so the content counts too. But a restored cluster books a dropped renewal
// again by itself, and receivers charge a card for it. So a renewal is known only by its period,
// from which its operation id is derived.
func identityOf(e *ballastv1.Entry) []byte {
	if e.GetRenewal() {
		return fmt.Appendf(nil, "renewal %q %q %d", e.GetLedger(), e.GetOperationId(), e.GetDueTime())
	}
	text := strconv.AppendUint(make([]byte, 0, 256), e.GetSequence(), 10)
	for _, number := range []int64{e.GetLogTime(), int64(e.GetKind())} {
		text = strconv.AppendInt(append(text, ' '), number, 10)
	}
	for _, id := range []string{e.GetOperationId(), e.GetDebitAccount(), e.GetCreditAccount()} {
		text = strconv.AppendQuote(append(text, ' '), id)
	}
	for _, amount := range []int64{e.GetAmount(), e.GetDebitPosted(), e.GetCreditPosted()} {
		text = strconv.AppendInt(append(text, ' '), amount, 10)
	}
	return text
}
