package overload

import (
	"context"
	_ "embed"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The Redis clients of Node and Python connect with the code that the guide prints. These programs
// follow that code, and make the calls.
var (
	//go:embed guide.mjs
	guideNodeCaller string
	//go:embed guide.py
	guidePythonCaller string
)

const guide = "docs/guides/redis-clients.md"

// guideBlocks returns the first block of code below each heading of a checkout's guide.
func guideBlocks(checkout string, headings ...string) (string, error) {
	text, err := os.ReadFile(filepath.Join(checkout, guide))
	if err != nil {
		return "", err
	}
	var code strings.Builder
	for _, heading := range headings {
		found := regexp.MustCompile("(?s)# " + heading + "\n.*?```\\w+\n(.*?)```").FindSubmatch(text)
		if found == nil {
			return "", fmt.Errorf("%s has no code below the heading %q", guide, heading)
		}
		code.WriteString(string(found[1]))
	}
	return code.String(), nil
}

// guideCode returns those blocks for the target's members.
func guideCode(to target, headings ...string) (string, error) {
	code, err := guideBlocks(to.checkout.Dir, headings...)
	if err != nil {
		return "", err
	}
	for i := range servers {
		host, _, _ := net.SplitHostPort(to.members[i%len(to.members)].RedisAddress)
		code = strings.ReplaceAll(code, fmt.Sprint("bank-", i+1), host)
	}
	return strings.ReplaceAll(code, "ca.crt", to.CA), nil
}

func connectGuideNode(library string) func(context.Context, *driver.Turn, target) (call, error) {
	return func(ctx context.Context, t *driver.Turn, to target) (call, error) {
		code, err := guideCode(to, library, "Limit the calls of Node")
		if err != nil {
			return nil, err
		}
		tokenFile := filepath.Join(filepath.Dir(to.CA), "guide.token")
		if err := os.WriteFile(tokenFile, []byte(to.Token), 0o600); err != nil {
			return nil, err
		}
		to.checkout.Dir = filepath.Join(to.checkout.Dir, "tests", "redis", "node") // it has the clients
		cmd := exec.CommandContext(ctx, "node", "--max-semi-space-size=64", "--input-type=module", "-e", code+guideNodeCaller)
		cmd.Env = append(cmd.Environ(), "BALLAST_TOKEN_FILE="+tokenFile)
		return startLibrary(t, to, cmd, redisAddress)
	}
}

func connectRedisPy(ctx context.Context, t *driver.Turn, to target) (call, error) {
	code, err := guideCode(to, "redis-py", "Limit the calls of Python")
	if err != nil {
		return nil, err
	}
	return startLibrary(t, to, exec.CommandContext(ctx, to.checkout.Interpreter, "-c", code+guidePythonCaller), redisAddress)
}

func redisAddress(m *driver.Member) string { return m.RedisAddress }
