package manual

import (
	"os"
	"testing"
)

// recorder notes a failure instead of failing the test.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestAStalePartFailsUntilItIsRewritten(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("docs", 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("docs/README.md", []byte("above\n<!-- generated: a -->\nold\n<!-- end of a -->\nbelow\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		update, part string
		fails        bool
	}{{"", "a", true}, {"1", "unmarked", true}, {"1", "a", false}, {"", "a", false}} {
		t.Setenv("UPDATE_GOLDEN", step.update)
		r := &recorder{TB: t}
		if Check(r, "README.md", step.part, "new"); r.failed != step.fails {
			t.Errorf("%+v: failed is %v", step, r.failed)
		}
	}
	if got := Read(t, "README.md"); got != "above\n<!-- generated: a -->\n\nnew\n\n<!-- end of a -->\nbelow\n" {
		t.Errorf("the page is %q", got)
	}
}
