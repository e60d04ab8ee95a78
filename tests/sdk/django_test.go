package sdk

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

func TestDjangoCanQueryItsDatabase(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	program := python(t, "httptools", "django", "gevent")
	sh := newShell(t, "PYTHONPATH="+inRepository(t, "sdk/python/src"))
	for _, workers := range []string{"threads", "gevent"} {
		out := sh.run(".", program, "testdata/django_queries.py", workers)
		for _, place := range []string{"credited 40.00", "refused", "lent", "at exit"} {
			if !strings.Contains("\n"+out+"\n", "\n"+place+"\n") {
				t.Errorf("with %s, the query %q has failed:\n%s", workers, place, out)
			}
		}
	}
}
