package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestPrepaid(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"prepaid rates --rounds 1 --duration 100ms --keys 100", "debit in the large organisation"},
		{"prepaid midnight --accounts 2000 --before 1s", "each was paid by the grant of its period"},
		{"reports --entries 3000 --rounds 1", "times the export"},
	} {
		var out, errs bytes.Buffer
		args := append(strings.Fields(c.args), "--dir", t.TempDir())
		if code := run(t.Context(), args, stdio{&out, &errs}); code != exitDone || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit code %d, want %q in\n%s\n%s", c.args, code, c.want, &out, &errs)
		}
	}
}
