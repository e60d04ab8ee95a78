package redis

import (
	"cmp"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

// go-redis would log every connection that fails.
func init() { logging.Disable() }

var guide = flag.String("guide", "../../docs/guides/redis-clients.md", "the guide whose connections and limits are used")

// guideClients are the libraries for which the guide prints a connection.
var guideClients = []string{"ioredis", "node-redis", "redis-py", "go-redis"}

// access is what a reader puts into the guide's connections.
type access struct {
	sentinels []string
	ca, token string
	// tokenFile is for a test that replaces the token. Without it, each client gets its own file.
	tokenFile string
}

func (a access) saveToken(t testing.TB) (path string) {
	path = cmp.Or(a.tokenFile, filepath.Join(t.TempDir(), "token"))
	must(t, os.WriteFile(path+".new", []byte(a.token+"\n"), 0o600))
	must(t, os.Rename(path+".new", path))
	return path
}

func readText(t testing.TB, path string) string {
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// fromGuide returns the first group of a pattern's match in the guide.
func fromGuide(t testing.TB, pattern string) string {
	found := regexp.MustCompile(pattern).FindStringSubmatch(readText(t, *guide))
	if found == nil {
		t.Fatalf("the guide has nothing like %q", pattern)
	}
	return found[1]
}

// guideBlock returns the first block of code below a heading.
func guideBlock(t testing.TB, heading string) string {
	return fromGuide(t, "(?s)# "+heading+"\n.*?```\\w+\n(.*?)```")
}

func neverResend(t testing.TB, library string) string {
	return fromGuide(t, `\| `+library+" \\| `(.*?)`")
}

func TestGuidePrintsTheTestedGoCode(t *testing.T) {
	_, tested, _ := strings.Cut(readText(t, "guide_goredis_test.go"), "the rest of this file.\n\n")
	if guideBlock(t, "go-redis") != tested {
		t.Error("the guide's settings for go-redis differ from those of the tests")
	}
}

// forBusyMachine gives handshakes more time, and repeats a first connect that fails. Benchmarks run
// the guide's code without these changes.
var forBusyMachine = strings.NewReplacer("connectTimeout: 500", "connectTimeout: 1500", `_timeout": 0.3`, `_timeout": 1`,
	"await redis.connect();", "while (!(await redis.connect().catch(() => false)));")

// code returns the guide's connection for a library.
func (a access) code(t testing.TB, library string, resends bool) string {
	code := guideBlock(t, library)
	if !resends {
		code = regexp.MustCompile(`(?m)^.* resends$`).ReplaceAllLiteralString(code, neverResend(t, library))
	}
	for i, address := range a.sentinels {
		host, port, _ := net.SplitHostPort(address)
		code = regexp.MustCompile(fmt.Sprintf(`bank-%d(\D+)7441`, i+1)).ReplaceAllString(code, host+"${1}"+port)
	}
	if _, isTest := t.(*testing.T); isTest {
		code = forBusyMachine.Replace(code)
	}
	file := strconv.Quote(a.saveToken(t))
	return strings.NewReplacer("ca.crt", a.ca, "process.env.BALLAST_TOKEN_FILE", file, `os.environ.get("BALLAST_TOKEN_FILE")`, file).
		Replace(code)
}

// saveForNode saves a program where it finds the clients for Node.
func saveForNode(t testing.TB, code string) (path string) {
	modules, err := filepath.Abs("node/node_modules")
	must(t, err)
	if _, err := os.Stat(modules); err != nil {
		t.Skip("the clients for Node are not installed: npm ci --prefix tests/redis/node")
	}
	dir := t.TempDir()
	must(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
	path = filepath.Join(dir, "program.mjs")
	must(t, os.WriteFile(path, []byte(code), 0o600))
	return path
}

// connect makes a client as the guide prints it, with its limit.
func (a access) connect(t testing.TB, library string, resends bool) sender {
	code := a.code(t, library, resends)
	switch library {
	case "go-redis":
		return goRedisSender(t, redis.NewFailoverClient(a.goRedisOptions(t, resends)))
	case "redis-py":
		return startPython(t, code+guideBlock(t, "Limit the calls of Python")+readText(t, "testdata/guide.py"))
	}
	return startDriver(t, "node", saveForNode(t, code+guideBlock(t, "Limit the calls of Node")+readText(t, "node/guide.js"))).sender(0)
}

// goRedisOptions takes the resends and the pool's timeout from the guide's text, because a reader
// may replace their line.
func (a access) goRedisOptions(t testing.TB, resends bool) *redis.FailoverOptions {
	code := a.code(t, "go-redis", resends)
	number := func(pattern string) int {
		found := regexp.MustCompile(pattern).FindStringSubmatch(code)
		if found == nil {
			return 0
		}
		n, err := strconv.Atoi(found[1])
		must(t, err)
		return n
	}
	options := failoverOptions(a.sentinels, []byte(readText(t, a.ca)), a.saveToken(t))
	options.MaxRetries = number(`MaxRetries: (-?\d+)`)
	options.PoolTimeout = time.Duration(number(`PoolTimeout: (\d+) \* time.Millisecond`)) * time.Millisecond
	return options
}

// startPython starts a driver that uses the guide's version of redis-py.
func startPython(t testing.TB, code string) sender {
	python, path := cmp.Or(os.Getenv("PYTHON"), "python3"), filepath.Join(t.TempDir(), "program.py")
	if exec.CommandContext(t.Context(), python, "-c", "import redis; assert redis.VERSION[0] >= 7").Run() != nil {
		t.Skip("redis-py 7 or later is not installed for PYTHON")
	}
	must(t, os.WriteFile(path, []byte(code), 0o600))
	return startDriver(t, python, path).sender(0)
}
