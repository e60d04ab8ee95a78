package sdk

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

const (
	maven   = "../../.ci/mvn"
	gsonJar = "/usr/share/java/gson.jar"
)

// quickJava starts a JVM that needs little CPU time, and prints nothing of its own.
var quickJava = []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m"}

// buildJava makes the jar and compiles the driver once, because tests read them side by side.
var buildJava = sync.OnceValues(func() ([]byte, error) {
	if err := os.RemoveAll("../../sdk/java/target"); err != nil { // it may have a jar of another version
		return nil, err
	}
	return exec.Command(maven, "-f", "../../sdk/java", "-DskipTests", "package").CombinedOutput()
})

// javaJar builds the library and returns its jar. It skips the test if the tools are missing.
func javaJar(t *testing.T) string {
	t.Helper()
	const packages = "$(" + maven + " --packages) libh2-java"
	if exec.CommandContext(t.Context(), "sh", "-c", "dpkg -s "+packages).Run() != nil {
		t.Skip("This needs Debian's packages: apt-get install $(.ci/mvn --packages) libh2-java")
	}
	dependOn(t, "sdk/java/src", "sdk/java/pom.xml")
	if output, err := buildJava(); err != nil {
		t.Fatalf("mvn package: %v\n%s", err, output)
	}
	return onlyFile(t, inRepository(t, "sdk/java/target"), "ballastdb-*.jar")
}

func javaLibrary(t *testing.T) library {
	t.Helper()
	jar := javaJar(t)
	classes := strings.Join([]string{jar, gsonJar, filepath.Join(filepath.Dir(jar), "test-classes")}, ":")
	return library{name: "java", command: slices.Concat(quickJava, []string{"-cp", classes, "io.github.ballastdb.Driver"})}
}

// withJava adds Java's library, for a test that needs no meter or queue.
func withJava(t *testing.T, all []library) []library {
	t.Run("Java is installed", func(t *testing.T) { all = append(all, javaLibrary(t)) })
	return all
}

// awaitConnection makes a first call, for which a driver on a busy machine needs seconds.
func (d *driver) awaitConnection(t *testing.T) {
	t.Helper()
	must(t, until(t, "the driver reaches the cluster", func(context.Context) error {
		return d.do(call{Call: "balance", Account: "nobody"}).is(refused)
	}))
}

func TestJava(t *testing.T) {
	t.Parallel()
	javaJar(t)
	s := openShop(t, testcluster.Options{Members: 1, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	output := newShell(t).run(".", maven, "-f", "../../sdk/java", "-DforkCount=0",
		"-Dballast.test.url=http://"+s.cluster.Member(1).HTTPAddress, "surefire:test")
	summary := regexp.MustCompile(`Tests run: [1-9]\d*, Failures: 0, Errors: 0, Skipped: 0\n`).FindString(output)
	if summary == "" {
		t.Fatalf("not all tests have run:\n%s", output)
	}
	t.Log(summary)
}

func TestJavaTypesAreCurrent(t *testing.T) {
	t.Parallel()
	dependOn(t, "sdk/java/src", "sdk/java/generate.py")
	newShell(t).run(inRepository(t, "sdk/java"), python(t), "generate.py", "--check")
}

func TestJavaCanBeMocked(t *testing.T) {
	t.Parallel()
	dependOn(t, "tests/sdk/testdata/Mocks.java")
	jars := javaJar(t) + ":" + gsonJar
	for _, name := range []string{"mockito-core", "byte-buddy", "byte-buddy-dep", "byte-buddy-agent", "asm-all", "objenesis"} {
		jars += ":/usr/share/java/" + name + ".jar"
	}
	printed := newShell(t).run(".", "java", slices.Concat(quickJava[1:], []string{"-ea", "-cp", jars, "testdata/Mocks.java"})...)
	if printed != "DebitParams{account=ann, amount=1} 9.60" {
		t.Errorf("the program prints %q", printed)
	}
}

// A debit that cannot reach a member is not done. The guide states the limit on a name's addresses.
func TestJavaWithAWrongURL(t *testing.T) {
	t.Parallel()
	java := javaLibrary(t)
	folder := t.TempDir()
	write(t, folder, "hosts", "127.0.0.2 bank\n127.0.0.1 bank\n")
	java.command = slices.Insert(java.command, 1, "-Djdk.net.hosts.file="+filepath.Join(folder, "hosts"))
	plain, secure := httptest.NewServer(http.NotFoundHandler()), openShop(t, testcluster.Options{Members: 1, TLS: true})
	defer plain.Close()
	for url, says := range map[string]string{
		"http://" + secure.cluster.Member(1).HTTPAddress:   "Use https://",
		strings.Replace(plain.URL, "http", "https", 1):     "plaintext",
		strings.Replace(plain.URL, "127.0.0.1", "bank", 1): "ConnectException",
	} {
		d := java.start(t, time.Second, "BALLAST_URL="+url)
		must(t, until(t, "a debit at "+url+" is not done", func(context.Context) error { // a cold JVM times out
			a := d.do(call{Call: "debit", Account: "ann", Amount: "1.00", Reference: "call"})
			if !strings.Contains(a.Message, says) {
				return errors.New(a.Message)
			}
			return a.is(notDone)
		}))
	}
}
