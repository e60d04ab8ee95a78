package workers

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// EventID returns the webhook-id of an entry. After a restore another entry may get the same
// sequence number, so the id also depends on the content. An entry that the restore kept has its
// old id. Never change the fields: a retry after an upgrade must have the same id.
func EventID(e *ballastv1.Entry) string {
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
	sum := sha256.Sum256(text)
	return "evt_" + hex.EncodeToString(sum[:16])
}
