package sdk

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// agentExample returns the folder of the example, which links to the built library. It skips the
// test if the example's packages are missing.
func agentExample(t *testing.T) string {
	t.Helper()
	typeScript(t)
	folder := inRepository(t, "examples/agent-typescript")
	if _, err := os.Stat(filepath.Join(folder, "node_modules")); err != nil {
		t.Skip("This needs: npm ci --prefix examples/agent-typescript")
	}
	dependOn(t, "examples/agent-typescript")
	return folder
}

func TestAgentExample(t *testing.T) {
	t.Parallel()
	t.Log(newShell(t).run(agentExample(t), "npm", "test"))
}

func TestAgentExampleInABrowser(t *testing.T) {
	t.Parallel()
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("This needs Debian's chromium.")
	}
	t.Log(newShell(t, "CHROMIUM="+chromium).run(agentExample(t), "npm", "run", "test:page"))
}

// The example's README promises a demo that one command starts, and real cards with Stripe.
func TestAgentExampleFollowsItsReadme(t *testing.T) {
	t.Parallel()
	script := inRepository(t, "sdk/typescript/test/agent-example.mjs")
	t.Log(newShell(t).run(agentExample(t), "node", "--test", script))
}
