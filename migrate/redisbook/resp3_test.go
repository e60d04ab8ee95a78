package redisbook

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// A key passes unchanged, even if it looks like RESP3 itself. No input makes the reader panic.
func FuzzRESP3(f *testing.F) {
	f.Add("balance:alice")
	f.Add("_\r\n%1\r\n>2\r\n$9\r\n\n")
	translate := func(text string) (string, error) {
		out, err := io.ReadAll(iotest.OneByteReader(&resp3Conn{in: bufio.NewReader(strings.NewReader(text))}))
		return string(out), err
	}
	f.Fuzz(func(t *testing.T, key string) {
		_, _ = translate(key) // most keys are no replies
		bulk := fmt.Sprintf("$%d\r\n%s\r\n", len(key), key)
		got, err := translate(">2\r\n" + bulk + "_\r\n%1\r\n" + bulk + ":3\r\n")
		if want := "*2\r\n" + bulk + "*-1\r\n*2\r\n" + bulk + ":3\r\n"; err != nil || got != want {
			t.Errorf("%q, %v, want %q", got, err, want)
		}
	})
}
