package redis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// library is a real client of the Redis protocol.
type library struct {
	name string
	// connect makes a client that is closed with the test.
	connect func(*testing.T, settings) sender
	// repeats lists the forms of calls that it sends again by itself after a timeout.
	repeats string
	// loadingRetries is how often it sends a command again by itself after LOADING.
	loadingRetries int
}

// libraries returns those that are installed. For each of the others it skips a test.
func libraries(t *testing.T) []library {
	installed := func(name, how string, err error) bool {
		if err != nil {
			t.Run(name, func(t *testing.T) { t.Skipf("not installed (%s): %v", how, err) })
		}
		return err == nil
	}
	const (
		python     = "/usr/bin/python3" // has Debian's packages, whatever is first in PATH
		everything = "command script transaction"
	)
	found := []library{{"go-redis", goRedis, "command script", 3}}
	noPackage := exec.CommandContext(t.Context(), python, "-c", "import redis").Run()
	if installed("redis-py", "Debian: python3-redis", noPackage) {
		found = append(found, library{"redis-py", startDriver(t, python, "testdata/redispy.py").connect, everything, 10})
	}
	_, noNode := exec.LookPath("node")
	_, noModules := os.Stat("node/node_modules/.package-lock.json")
	for _, l := range []library{{name: "ioredis", repeats: everything}, {name: "node-redis"}} {
		if installed(l.name, "npm ci --prefix tests/redis/node", errors.Join(noNode, noModules)) {
			l.connect = startDriver(t, "node", "node/"+l.name+".js").connect
			found = append(found, l)
		}
	}
	if _, err := exec.LookPath("redis-cli"); installed("redis-cli", "Debian: redis-tools", err) {
		found = append(found, library{name: "redis-cli", connect: redisCLI})
	}
	return found
}

// settings configure a client.
type settings struct {
	Host    string `json:"host"`
	Port    int    `json:"port"`
	Seconds int    `json:"seconds"` // how long it waits for an answer
	Once    bool   `json:"once"`    // switches its retries off
}

func (s settings) timeout() time.Duration { return time.Duration(s.Seconds) * time.Second }

// sender makes one call of a library, which may send it several times. Goroutines may share it.
type sender func(context.Context, call) answer

// call is a command (Args), a script (its path, Keys and Args) or a transaction.
type call struct {
	Script      string     `json:"script,omitempty"`
	Keys        []string   `json:"keys,omitempty"`
	Args        []string   `json:"args,omitempty"`
	Transaction [][]string `json:"transaction,omitempty"`
}

// parse reads "GET key", "file.lua keys , arguments" or "MULTI command; command".
func parse(text string) (c call) {
	switch first, rest, _ := strings.Cut(text, " "); {
	case first == "MULTI":
		for command := range strings.SplitSeq(rest, ";") {
			c.Transaction = append(c.Transaction, strings.Fields(command))
		}
		return c
	case strings.HasSuffix(first, ".lua"):
		keys, args, _ := strings.Cut(rest, " , ")
		return call{Script: "testdata/" + first, Keys: strings.Fields(keys), Args: strings.Fields(args)}
	}
	return call{Args: strings.Fields(text)}
}

// answer is what a library returned: a value, an error of the server, or why there is no reply.
type answer struct {
	Value         any
	Refused, Lost string
}

// String returns a value as JSON, and an error of the server after a minus. It leaves out "ERR",
// because redis-py does.
func (a answer) String() string {
	switch {
	case a.Lost != "":
		return "no reply: " + a.Lost
	case a.Refused != "":
		return "-" + strings.TrimPrefix(a.Refused, "ERR ")
	}
	text, err := json.Marshal(a.Value)
	if err != nil {
		return fmt.Sprint(a.Value)
	}
	return string(text)
}

// is reports whether the answer is want. The first "..." in want stands for any text, and more
// text may then follow at the end.
func (a answer) is(want string) bool {
	start, later, partial := strings.Cut(want, "...")
	rest, starts := strings.CutPrefix(a.String(), start)
	return starts && (partial || rest == "") && strings.Contains(rest, later)
}

// loading reports whether the member did nothing and asks for another call.
func (a answer) loading() bool { return a.is("-LOADING ...") }

// open reports whether the call may or may not have taken effect.
func (a answer) open() bool { return a.Lost != "" || a.is("-OUTCOME_UNKNOWN ...") }
