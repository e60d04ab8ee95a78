package main

import (
	"strings"
	"testing"
)

func TestAnUnsuitableGoIsExplained(t *testing.T) {
	const cache = "/go/pkg/mod"
	for _, c := range []struct{ version, root, want string }{
		{"go1.27.5", "/usr/local/go", ""},
		{"go1.27.0 X:simd", "/go/pkg/modern", ""},
		{"go1.28.3", "/usr/local/go", "need go1.27, but this is go1.28.3. Install go1.27"},
		{"go1.27.5", cache + "/golang.org/toolchain@v0.0.1-go1.27.5.linux-amd64", "that it has downloaded. Install go1.27"},
	} {
		err := toolchain{Version: c.version, Root: c.root, ModuleCache: cache}.check()
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s in %s is refused: %v", c.version, c.root, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s in %s: got %v, want %q", c.version, c.root, err, c.want)
		}
	}
}
