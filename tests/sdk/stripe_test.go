package sdk

import "testing"

// TestStripeStories plays one table of stories against the recipes for Python and TypeScript.
func TestStripeStories(t *testing.T) {
	t.Parallel()
	program, library := python(t, "httptools", "flask", "stripe"), typeScript(t)
	dependOn(t, "examples/stripe-python")
	t.Log(newShell(t, "PYTHON="+program).run(library, "node", "--test", "--test-reporter=spec", "test/stripe/stories.mjs"))
}
