package sdk

import (
	"path/filepath"
	"testing"
)

// TestStripeStories plays one table of stories against the recipes for Python and TypeScript. Some
// stories begin with the recipes of 0.13.0, which come from the repository's history.
func TestStripeStories(t *testing.T) {
	t.Parallel()
	const release = "3dc42bed"
	program, library, released := python(t, "httptools", "flask", "stripe"), typeScript(t), t.TempDir()
	dependOn(t, "examples/stripe-python")
	sh, archive := newShell(t, "PYTHON="+program, "RELEASED_SOURCE="+released), filepath.Join(released, "recipes.tar")
	sh.run(inRepository(t, "."), "git", "archive", "--output", archive, release, "examples/stripe-python", "sdk/typescript/examples")
	sh.run(released, "tar", "-xf", archive)
	t.Log(sh.run(library, "node", "--test", "--test-reporter=spec", "test/stripe/stories.mjs"))
}
