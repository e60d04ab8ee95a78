//go:build compat

package compat

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// eachLibrary runs a test in two copies of the release's libraries, with their tests and examples.
// One is unchanged. In the other, the files that make up a library are this tree's. The test gets
// the copy, and an environment in which ballast and ballastd are this tree's.
func eachLibrary(t *testing.T, r release, files []string, test func(t *testing.T, root string, env []string)) {
	t.Helper()
	source := r.source(t)
	env := []string{"PATH=" + string(newPrograms()) + ":" + os.Getenv("PATH")}
	for name, replaced := range map[string][]string{"released library": nil, "current library": files} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			command(t, source, "cp", "-r", "sdk", "examples", "docs", "proto", root)
			for _, file := range replaced {
				must(t, os.RemoveAll(filepath.Join(root, file)))
				command(t, "../..", "cp", "-r", file, filepath.Join(root, file))
			}
			if replaced != nil && !r.hasCharges() {
				expectCharges(t, root)
				ignoreProbes(t, root)
			}
			if replaced != nil {
				expectWriteOffs(t, root)
				ignoreHintsAboutPrices(t, root)
			}
			test(t, root, env)
		})
	}
}

// expectCharges adapts released tests to a library that has the operation charge. A trace names
// that operation, and the compiler needs another example of a kind that does not exist.
func expectCharges(t *testing.T, root string) {
	t.Helper()
	editTests(t, root, map[string]string{
		"sdk/python/tests/test_tracing.py": "s/ballast capture_hold/ballast create_charge/",
		"sdk/typescript/test/tracing.mjs":  "s/ballast captureHold/ballast createCharge/",
		"sdk/typescript/test/types.ts":     "s/{ charge: { account/{ withdraw: { account/",
	})
}

// expectWriteOffs removes the checks that a message advises a debit of what stays uncharged. A
// refund of the job would not return that debit.
func expectWriteOffs(t *testing.T, root string) {
	t.Helper()
	const change = "/debit the uncharged amount with a new id/d"
	editTests(t, root, map[string]string{"sdk/python/tests/test_messages.py": change, "sdk/typescript/test/calls.mjs": change})
}

// ignoreProbes keeps the probes of a library with one URL out of what released tests count: the
// requests at a proxy, and the lookups of a name. Today's tests do the same.
func ignoreProbes(t *testing.T, root string) {
	t.Helper()
	editTests(t, root, map[string]string{
		"sdk/python/tests/conftest.py": `s/do_GET = do_POST/def do_GET(self): "Ballast-Probe" in self.headers or self.do_POST()/`,
		"sdk/python/tests/test_silence.py": `s/fake_names(monkeypatch, slowly)/&; ` +
			`monkeypatch.setattr("ballast._members.Members._count_silent", lambda _: asyncio.sleep(0))/`,
		"sdk/typescript/test/support.mjs": `s/const body = await buffer(incoming);/` +
			`if (incoming.headers["ballast-probe"]) return outgoing.writeHead(502).end(); &/`,
		"sdk/typescript/test/silence.mjs": `s/const { mock } = t.mock.method(dns, "lookup", slowly);/& const { fetch } = globalThis; ` +
			`t.mock.method(globalThis, "fetch", (to, init) => init.headers["Ballast-Probe"] ? Promise.reject(new Error()) : fetch(to, init));/`,
	})
}

// ignoreHintsAboutPrices keeps a read out of the requests that a released test counts. After an
// empty lease, the library looks for top-ups with a price, unless the caller has decided on those.
func ignoreHintsAboutPrices(t *testing.T, root string) {
	t.Helper()
	editTests(t, root, map[string]string{"sdk/typescript/test/balancer.mjs": "s/client.leaseTopUps()/client.leaseTopUps({ priced: true })/"})
}

// editTests runs a script of sed on each file.
func editTests(t *testing.T, root string, changes map[string]string) {
	t.Helper()
	for file, change := range changes {
		if _, err := os.Stat(filepath.Join(root, file)); err == nil { // early releases lack some tests
			command(t, root, "sed", "-i", change, file)
		}
	}
}

// notPrograms are released tests that say nothing about a user's program.
var notPrograms = []string{
	"test_generated_code_is_current",                // compares the library with its own generator
	"test_each_route_of_the_member_has_a_method",    // members gain routes
	"test_errors_name_arguments_instead_of_headers", // compares the words of a conflict
}

// TestPythonPrograms runs the released tests and examples of the library for Python. They are
// programs written against it that also say what it must do.
func TestPythonPrograms(t *testing.T) { eachReleasedSuite(t, v030, testPythonPrograms) }

func testPythonPrograms(t *testing.T, r release) {
	python := cmp.Or(os.Getenv("PYTHON"), "python3")
	if _, err := try(t.Context(), "", nil, python, "-c", "import httpx, pytest, flask, stripe"); err != nil {
		t.Skip("install httpx, pytest, flask and stripe for python3, or for $PYTHON, to run this test")
	}
	eachLibrary(t, r, []string{"sdk/python/src"}, func(t *testing.T, root string, env []string) {
		// One test cancels a hold before it forwards the hold. A newer library may block the hold's
		// id first, and then has nothing to void. So the hold is forwarded before the cancellation.
		command(t, root, "sed", "-i", `/def cancel_and_forward/,/return/ {
			s/loop.call_soon_threadsafe/answer = request.forward(); &/
			s/return request.forward()/return answer/
		}`, "sdk/python/tests/test_hold.py")
		env = append([]string{"PYTHONPATH=" + filepath.Join(root, "sdk/python/src")}, env...)
		pytest := []string{"-m", "pytest", "-q", "-k", "not " + strings.Join(notPrograms, " and not ")}
		for dir, more := range map[string][]string{
			"sdk/python": nil,
			".":          {"-p", "pytest_ballast", "examples/plans-python", "examples/stripe-python"},
		} {
			runReleasedTests(t, filepath.Join(root, dir), env, python, append(pytest, more...)...)
		}
	})
}

// TestTypeScriptPrograms does the same with the library for TypeScript. The released programs must
// also pass the compiler's check of their types.
func TestTypeScriptPrograms(t *testing.T) { eachReleasedSuite(t, v030, testTypeScriptPrograms) }

func testTypeScriptPrograms(t *testing.T, r release) {
	modules, err := filepath.Abs("../../sdk/typescript/node_modules")
	must(t, err)
	if _, err := os.Stat(modules); err != nil {
		t.Skip("install Node, and run `npm ci --prefix sdk/typescript`, to run this test")
	}
	library := []string{"sdk/typescript/src", "sdk/typescript/scripts", "sdk/typescript/package.json", "docs/openapi.json"}
	eachLibrary(t, r, library, func(t *testing.T, root string, env []string) {
		dir := filepath.Join(root, "sdk/typescript")
		must(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
		if r == v030 { // It refused the id ".". That is a valid one, which newer libraries send.
			command(t, dir, "sed", "-i", `/client.listHolds(".").toArray()/d`, "test/calls.mjs")
		}
		// Members gain routes, for which the released library has no methods.
		command(t, dir, "sed", "-i",
			`s/^test("every route that the member serves/test.skip("every route that the member serves/`, "test/calls.mjs")
		command(t, dir, "npm", "run", "build")
		command(t, dir, "node", "node_modules/typescript/bin/tsc")
		runReleasedTests(t, dir, env, "node", "--test", "test/all.test.mjs")
	})
}

// TestJavaPrograms does the same with the library for Java.
func TestJavaPrograms(t *testing.T) { eachReleasedSuite(t, v0100, testJavaPrograms) }

func testJavaPrograms(t *testing.T, r release) {
	if _, err := try(t.Context(), "../..", nil, "sh", "-c", "dpkg -s $(.ci/mvn --packages)"); err != nil {
		t.Skip("run `apt-get install $(.ci/mvn --packages)` to run this test")
	}
	allPassed := regexp.MustCompile(`Tests run: [1-9]\d*, Failures: 0, Errors: 0, Skipped: 0\n`)
	eachLibrary(t, r, []string{"sdk/java/src/main", "sdk/java/pom.xml"}, func(t *testing.T, root string, _ []string) {
		command(t, "../..", "cp", "-r", ".ci", root) // each copy of the script fills a Maven repository of its own
		cluster := testcluster.Start(t, testcluster.Options{Members: 1, HTTP: true, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
		b := book{t: t, ballast: newPrograms().ballast(), endpoints: cluster.Endpoints()[0]}
		b.run("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
		url := "-Dballast.test.url=http://" + cluster.Member(1).HTTPAddress
		if out := command(t, root, ".ci/mvn", "-f", "sdk/java", "-DforkCount=0", url, "test"); !allPassed.MatchString(out) {
			t.Errorf("not all tests have run:\n%s", out)
		}
	})
}
