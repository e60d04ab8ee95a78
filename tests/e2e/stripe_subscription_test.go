package e2e

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// The recipe's handler gets signed events through Stripe's own library: see the script.
func TestTheStripeRecipeFollowsEveryStatus(t *testing.T) {
	python := pythonWith(t, "httpx, stripe")
	e := startEditor(t)
	page, err := os.ReadFile(repository + "/docs/recipes/stripe-dispute.md")
	must(t, err)
	_, handler, _ := strings.Cut(string(page), "```python\n")
	handler, _, _ = strings.Cut(handler, "```")
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/billing.py", []byte(handler), 0o600))
	cmd := exec.CommandContext(t.Context(), python, "-B", "testdata/stripe_subscriptions.py")
	cmd.Env = append(cmd.Environ(), "PYTHONPATH="+repository+"/sdk/python/src:"+dir, "BALLAST_URL="+e.dev.HTTP)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
