package sdk

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// usersPytest needs the package's plugin, and a generated module in the user's own folder ballast/.
const usersPytest = `
from decimal import Decimal

import ballast
from ballast.v1 import money_pb2

def test_hold(ballast_cluster):
    assert "installed" in ballast.__file__
    ballast.create_ledger("usd", "USD", 2)
    ballast.create_account("alice", ledger="usd")
    ballast.credit("alice", "5.00")
    with ballast.hold("alice", "1.00") as hold:
        hold.capture("0.40")
    assert ballast.get_account("alice").available == Decimal("4.60")
`

const usersNodeProgram = `
import { startCluster } from "ballastdb/testing";
import { Ballast } from "ballastdb";

const cluster = await startCluster();
try {
  const ballast = new Ballast({ url: cluster.url });
  await ballast.createLedger("usd", "USD", 2);
  await ballast.createAccount("alice", { ledger: "usd" });
  await ballast.credit("alice", "5.00");
  await ballast.hold("alice", "1.00", (hold) => hold.capture("0.40"));
  console.log((await ballast.getAccount("alice")).available);
} finally {
  await cluster.stop();
}
`

func write(t *testing.T, folder, name, text string) {
	t.Helper()
	path := filepath.Join(folder, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

func onlyFile(t *testing.T, folder, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, pattern))
	if must(t, err); len(files) != 1 {
		t.Fatalf("expected one file %s, found %q", pattern, files)
	}
	return files[0]
}

// installAndUse installs the Python package with pip, and runs a user's test outside the checkout.
func installAndUse(t *testing.T, program, source string) {
	t.Helper()
	installed, project := filepath.Join(t.TempDir(), "installed"), t.TempDir()
	sh := newShell(t, "PYTHONPATH="+installed)
	sh.run(project, program, "-m", "pip", "install", "--no-index", "--no-deps", "--no-build-isolation", "--no-cache-dir",
		"--target", installed, source)
	onlyFile(t, installed, "ballast/py.typed")
	write(t, project, "test_billing.py", usersPytest)
	write(t, project, "ballast/v1/money_pb2.py", "")
	t.Log(sh.run(project, program, "-m", "pytest", "-q"))
}

func TestTheWheelWorksOutsideTheCheckout(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	program, dist := python(t, "httptools", "pytest", "pip", "hatchling", "build"), t.TempDir()
	newShell(t).run(dist, program, "-m", "build", "--no-isolation", "--wheel", "--outdir", dist, inRepository(t, "sdk/python"))
	installAndUse(t, program, onlyFile(t, dist, "ballastdb-*-py3-none-any.whl"))
}

func TestPipInstallsFromGit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	program := python(t, "httptools", "pytest", "pip", "hatchling")
	installAndUse(t, program, "ballastdb @ "+gitURL(t, "sdk/python")+"#subdirectory=sdk/python")
}

var fromGit = flag.Bool("npm-git", false, "let npm build the package from a git URL, for which it installs the build tools")

// gitURL returns the URL of a repository with these paths.
func gitURL(t *testing.T, paths ...string) string {
	repository := t.TempDir()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("This needs git.")
	}
	// A repository of its own has the changes that are not committed yet.
	sh, tree := newShell(t), "--work-tree="+inRepository(t, ".")
	sh.run(repository, "git", "init")
	sh.run(repository, "git", append([]string{tree, "add"}, paths...)...)
	sh.run(repository, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-m", "test")
	return "git+file://" + repository
}

func TestTheTarballWorksOutsideTheCheckout(t *testing.T) {
	t.Parallel()
	library, project := typeScript(t), t.TempDir()
	sh := newShell(t)
	write(t, project, "package.json", "{}")
	if *fromGit {
		url := gitURL(t, "sdk/typescript", "docs/openapi.json", "package.json", ".gitignore")
		sh.run(project, "npm", "install", "--prefer-offline", "--no-audit", url)
	} else {
		sh.run(library, "npm", "pack", "--ignore-scripts", "--pack-destination", project) // it is built already
		sh.run(project, "npm", "install", "--offline", "--no-audit", "--no-fund", onlyFile(t, project, "ballastdb-*.tgz"))
	}
	write(t, project, "pay.mjs", usersNodeProgram)
	if available := sh.run(project, "node", "pay.mjs"); available != "4.60" {
		t.Errorf("alice has %s, want 4.60", available)
	}
}
