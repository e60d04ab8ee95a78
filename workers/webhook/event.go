package webhook

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/httpapi"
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

// Accounts returns the customers' accounts that an entry is about. It leaves out system accounts,
// which most entries share: one rejected event would otherwise hold up a whole ledger.
func Accounts(e *ballastv1.Entry) (accounts []string) {
	for _, id := range slices.Concat(e.GetSpenders(), []string{e.GetDebitAccount(), e.GetCreditAccount()}) {
		if id != "" && !strings.HasPrefix(id, "@") && !slices.Contains(accounts, id) {
			accounts = append(accounts, id)
		}
	}
	return accounts
}

// sendEvent makes one attempt to deliver an entry.
func (e *Endpoint) sendEvent(ctx context.Context, entry *ballastv1.Entry) answer {
	body, err := httpapi.WebhookEvent(entry)
	if err != nil {
		return answer{err: err}
	}
	return e.post(ctx, "", EventID(entry), body)
}
