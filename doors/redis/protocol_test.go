package redis

import (
	"bufio"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/resptest"
)

func readerOf(text string) *reader {
	return &reader{in: bufio.NewReaderSize(strings.NewReader(text), readBuffer), limit: maxBytes}
}

func TestRead(t *testing.T) {
	long := strings.Repeat("x", readBuffer+1)
	for _, args := range [][]string{{"GET", "alice"}, {"PING"}, {"ECHO", ""}, {"ECHO", "a\r\nb"}, {"ECHO", long}} {
		got, err := readerOf(resptest.Encode(args...)).next()
		if err != nil || !slices.Equal(got, args) {
			t.Errorf("%.40q is read as %.40q, %v", args, got, err)
		}
	}
	for _, broken := range []string{
		"GET \"alice\r\n", "Host: bank\r\n", "\x16\x03\x01\n", "GET /a HTTP/1.0\n", "POST / HTTP/1.1\r\n", "*x\r\n",
		"*-1\r\n", "*1\n", "*1\r\n+PING\r\n", "*1\r\n*1\r\n$1\r\na\r\n", "*1\r\n$1\r\nab\r\n",
		"*9999999999\r\n", "*1\r\n$999999999\r\n", strings.Repeat("x", readBuffer+1),
	} {
		var want protocolError
		if _, err := readerOf(broken).next(); !errors.As(err, &want) {
			t.Errorf("%.40q: %v, want a broken frame", broken, err)
		}
	}
}

func TestReadInline(t *testing.T) {
	for line, want := range map[string][]string{
		"PING\r\n":                               {"PING"},
		"\r\n":                                   nil,
		"  GET \t balance:alice \n":              {"GET", "balance:alice"},
		`ECHO "a b\x41\n\"\q" 'it\'s' ""` + "\n": {"ECHO", "a bA\n\"q", "it's", ""},
	} {
		if got, err := readerOf(line).next(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q is read as %q, %v", line, got, err)
		}
	}
}

// A command that is too large is skipped, and the next one is read.
func TestTooLargeIsSkipped(t *testing.T) {
	for name, args := range map[string][]string{
		"one argument": {"SET", "a", strings.Repeat("x", maxBytes)}, "many": make([]string, maxArguments+1),
		"together": {strings.Repeat("x", maxBytes/2), strings.Repeat("y", maxBytes/2+1)},
	} {
		r := readerOf(resptest.Encode(args...) + resptest.Encode("PING"))
		if _, err := r.next(); !errors.Is(err, errTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
		if next, err := r.next(); err != nil || !slices.Equal(next, []string{"PING"}) {
			t.Errorf("%s: then %q, %v", name, next, err)
		}
	}
}

func TestReplies(t *testing.T) {
	for _, c := range []struct {
		r          reply
		two, three string
	}{
		{okay, "+OK\r\n", "+OK\r\n"},
		{failure("ERR a\r\nb"), "-ERR a  b\r\n", "-ERR a  b\r\n"},
		{number(-5), ":-5\r\n", ":-5\r\n"},
		{text("a\r\n"), "$3\r\na\r\n\r\n", "$3\r\na\r\n\r\n"},
		{decimal("0.50"), "$4\r\n0.50\r\n", ",0.50\r\n"},
		{reply{kind: nullReply}, "$-1\r\n", "_\r\n"},
		{reply{kind: nullListReply}, "*-1\r\n", "_\r\n"},
		{list(number(1), list()), "*2\r\n:1\r\n*0\r\n", "*2\r\n:1\r\n*0\r\n"},
		{pairs(text("a"), number(1)), "*2\r\n$1\r\na\r\n:1\r\n", "%1\r\n$1\r\na\r\n:1\r\n"},
	} {
		if got := string(c.r.append(nil, false)); got != c.two {
			t.Errorf("version 2: %q, want %q", got, c.two)
		}
		if got := string(c.r.append(nil, true)); got != c.three {
			t.Errorf("version 3: %q, want %q", got, c.three)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(resptest.Encode("GET", "alice"))
	f.Add(resptest.Encode("SET", "a", strings.Repeat("x", readBuffer+1)) + "*1\r\n$4\r\nPI")
	f.Add("ECHO \"a\\x41\" 'b'\r\n")
	f.Add("*1048576\r\n$0\r\n\r\n")
	f.Fuzz(func(t *testing.T, data string) {
		r, left := readerOf(data), len(data)
		for {
			args, err := r.next()
			if errors.Is(err, errTooLarge) {
				continue
			}
			if err != nil {
				return
			}
			size := 0
			for _, arg := range args {
				size += len(arg)
			}
			if left -= size; left < 0 || size > maxBytes || len(args) > maxArguments {
				t.Fatalf("%d arguments with %d bytes are read from %d", len(args), size, len(data))
			}
		}
	})
}
