package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/tools/bench/outgrown"
)

func TestOutgrownSmoke(t *testing.T) {
	report, _, err := run(t, strings.Fields("outgrown --entries 20000 --page-cache 200 --disk-reads 3000 --duration 100ms --smoke")...)
	if errors.Is(err, outgrown.ErrNoCgroups) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"| own ids | UUIDv7 | charges with own ids |", "3000 reads a second"} {
		if !strings.Contains(report, want) {
			t.Errorf("want %q in\n%s", want, report)
		}
	}
}
