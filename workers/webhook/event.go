package webhook

import (
	"context"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/httpapi"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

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
	return e.post(ctx, "", workers.EventID(entry), httpapi.WebhookEvent(entry))
}
