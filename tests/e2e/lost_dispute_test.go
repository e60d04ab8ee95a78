package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// If a part of a payment was refunded, Stripe reinstates that part even after a lost dispute. The
// customer then has all the money, so the recipe's handler must leave no credit.
func TestALostDisputeReturnsNoCredit(t *testing.T) {
	python := pythonWith(t, "httptools")
	e := startEditor(t)
	send := func(payment, funds, status string) {
		cmd := exec.CommandContext(t.Context(), python, "-B", repository+"/examples/stripe-python/billing.py")
		cmd.Env = append(cmd.Environ(), "PYTHONPATH="+repository+"/sdk/python/src", "BALLAST_URL="+e.dev.HTTP)
		cmd.Stdin = strings.NewReader(fmt.Sprintf(`{"type": "charge.dispute.funds_%s", "data": {"object":
			{"id": "dp_%[2]s", "amount": 8000, "status": %[3]q, "charge": {"id": "ch_%[2]s", "payment_intent": %[2]q,
			"amount": 8000, "amount_refunded": 0, "currency": "usd", "metadata": {}}}}}`, funds, payment, status))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("funds_%s of %s: %v\n%s", funds, payment, err, out)
		}
	}
	for _, payment := range []string{"pi_goodwill", "pi_revoked"} {
		e.command("grant", "create", "ann", "100", "--price", "80", "--id", payment)
		if payment == "pi_revoked" {
			e.command("grant", "revoke", payment, "10")
		}
		send(payment, "withdrawn", "needs_response")
		send(payment, "reinstated", "lost")
		e.says("balance ann", "ann 0.00 0.00")
	}
}
