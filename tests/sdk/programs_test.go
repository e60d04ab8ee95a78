package sdk

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/version"
)

// packPrograms returns a folder with the packages of all systems. Those of this system have the
// real programs, and the others have programs that fail.
func packPrograms(t *testing.T) string {
	t.Helper()
	dist, own, foreign := t.TempDir(), t.TempDir(), t.TempDir()
	for _, name := range []string{"LICENSE", "THIRD-PARTY"} {
		write(t, own, name, name)
		write(t, foreign, name, name)
	}
	must(t, os.Symlink(testbuild.Programs(t, "ballast", "ballastd"), filepath.Join(own, "bin")))
	write(t, foreign, "bin/ballast", "#!/bin/false")
	write(t, foreign, "bin/ballastd", "#!/bin/false")
	sh, packer := shell{t, os.Environ()}, filepath.Join(t.TempDir(), "packprograms")
	sh.run(inRepository(t, "."), "go", "build", "-o", packer, "./tools/packprograms")
	for _, goos := range []string{"linux", "darwin"} {
		for _, goarch := range []string{"amd64", "arm64"} {
			from := foreign
			if goos == runtime.GOOS && goarch == runtime.GOARCH {
				from = own
			}
			sh.run(dist, packer, "-version", version.Release(), "-os", goos, "-arch", goarch, "-from", from, "-to", dist)
		}
	}
	return dist
}

// releaseURL is what the manual writes before the name of a release's file.
var releaseURL = regexp.MustCompile(`https://github\.com/ballastdb/ballast/releases/download/v[^/]+/`)

// blockOfManual returns the block of testing.md that has a text, with another URL in place of a
// release's.
func blockOfManual(t *testing.T, text, url string) string {
	t.Helper()
	page, err := os.ReadFile(inRepository(t, "docs/recipes/testing.md"))
	must(t, err)
	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], text) {
			return releaseURL.ReplaceAllLiteralString(block[1], url+"/")
		}
	}
	t.Fatalf("testing.md has no block with %q", text)
	return ""
}

// withoutPrograms returns a shell whose PATH has no ballast.
func withoutPrograms(t *testing.T) shell {
	var folders []string
	for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
		if _, err := os.Stat(filepath.Join(folder, "ballast")); err != nil {
			folders = append(folders, folder)
		}
	}
	return shell{t, append(os.Environ(), "PATH="+strings.Join(folders, ":"))}
}

func TestNPMInstallsThePrograms(t *testing.T) {
	t.Parallel()
	library, dist, project, sh := typeScript(t), packPrograms(t), t.TempDir(), withoutPrograms(t)
	sh.run(library, "npm", "pack", "--ignore-scripts", "--pack-destination", dist)
	write(t, project, "package.json", blockOfManual(t, "optionalDependencies", "file://"+dist))
	sh.run(project, "npm", "install", "--offline", "--ignore-scripts", "--no-audit", "--cache", t.TempDir())
	if got := sh.run(project, "npx", "--offline", "--no-install", "ballast", "--version"); !strings.Contains(got, version.Release()) {
		t.Errorf("the command prints %q", got)
	}
	write(t, project, "pay.mjs", usersNodeProgram)
	if available := sh.run(project, "node", "pay.mjs"); available != "4.60" {
		t.Errorf("alice has %s, want 4.60", available)
	}

	// Without its package, the command must not hide the program on PATH from npm's scripts.
	must(t, os.RemoveAll(onlyFile(t, project, "node_modules/ballastdb-*")))
	got := newShell(t).run(project, "npx", "--offline", "--no-install", "ballast", "--version")
	if !strings.Contains(got, version.Release()) {
		t.Errorf("with the program on PATH, the command prints %q", got)
	}
	command := exec.CommandContext(t.Context(), filepath.Join(project, "node_modules/.bin/ballast"))
	command.Env = sh.env
	if said, err := command.CombinedOutput(); err == nil || !strings.Contains(string(said), "is not installed") {
		t.Errorf("without a program, the command ends with %v: %s", err, said)
	}
}

func TestPipInstallsThePrograms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	base, dist, project, sh := python(t, "httptools", "pytest", "pip", "hatchling", "build"), packPrograms(t), t.TempDir(), withoutPrograms(t)
	sh.run(dist, base, "-m", "build", "--no-isolation", "--wheel", "--outdir", dist, inRepository(t, "sdk/python"))
	sh.run(project, base, "-m", "venv", "--system-site-packages", "--without-pip", "installed")
	program := filepath.Join(project, "installed/bin/python") // the environment is not activated
	write(t, project, "requirements.txt", blockOfManual(t, "platform_machine", "file://"+dist))
	sh.run(project, program, "-m", "pip", "install", "--no-index", "--no-cache-dir", "-r", "requirements.txt")
	write(t, project, "test_billing.py", strings.Replace(usersPytest, "from ballast.v1 import money_pb2\n", "", 1))
	sh.run(project, program, "-m", "pytest", "-q", "-W", "error::UserWarning", "test_billing.py")

	sh.run(project, "cp", otherProgram(t), "installed/bin/ballast")
	if said := sh.run(project, program, "-c", "import ballast.testing as t; t.Cluster().stop()"); !strings.Contains(said, otherWarning) {
		t.Errorf("a program of another release gets no warning: %s", said)
	}
}

const otherWarning = "is of 0.13.0"

// otherProgram returns a ballast that reports its start as one of another release.
func otherProgram(t *testing.T) string {
	folder := t.TempDir()
	write(t, folder, "ballast", fmt.Sprintf("#!/bin/sh\necho '%s'\nexec cat\n",
		`{"endpoints":"127.0.0.1:1","dir":"none","release":"0.13.0","members":[{"http_address":"127.0.0.1:1"}]}`))
	must(t, os.Chmod(filepath.Join(folder, "ballast"), 0o700))
	return filepath.Join(folder, "ballast")
}

func TestStartClusterWarnsOfAnotherRelease(t *testing.T) {
	t.Parallel()
	const program = `require("./dist/testing.js").startCluster({ program: process.argv[1] }).then((cluster) => cluster.stop())`
	if said := newShell(t).run(typeScript(t), "node", "-e", program, otherProgram(t)); !strings.Contains(said, otherWarning) {
		t.Errorf("a program of another release gets no warning: %s", said)
	}
}

// npm installs the root's tools if it gets a git URL. They must be the library's, and no more.
func TestAGitURLInstallsOnlyTheCompiler(t *testing.T) {
	toolsOf := func(path string) map[string]string {
		text, err := os.ReadFile(inRepository(t, path))
		must(t, err)
		var manifest struct{ DevDependencies map[string]string }
		must(t, json.Unmarshal(text, &manifest))
		return manifest.DevDependencies
	}
	root, library := toolsOf("package.json"), toolsOf("sdk/typescript/package.json")
	sameCompiler := "npm:typescript@"+root["typescript"] == library["@typescript/native"]
	if len(root) != 2 || !sameCompiler || root["@types/node"] != library["@types/node"] {
		t.Errorf("package.json installs %v, want the library's typescript and @types/node", root)
	}
}
