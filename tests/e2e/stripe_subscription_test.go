package e2e

import (
	"os/exec"
	"testing"
)

// The recipe's handler gets signed events through Stripe's own library: see the script.
func TestTheStripeRecipeFollowsEveryStatus(t *testing.T) { playStripe(t, "stripe_subscriptions.py") }

func TestTheStripeRecipeBooksWhatWasBilledAndRefunded(t *testing.T) { playStripe(t, "stripe_money.py") }

func playStripe(t *testing.T, script string) {
	python := pythonWith(t, "httpx, stripe")
	e := startEditor(t)
	const path = repository + "/sdk/python/src:" + repository + "/examples/stripe-python"
	cmd := exec.CommandContext(t.Context(), python, "-B", "testdata/"+script)
	cmd.Env = append(cmd.Environ(), "PYTHONPATH="+path, "BALLAST_URL="+e.dev.HTTP)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
