package datadir

import (
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestCrashRecord(t *testing.T) {
	long.Sweep(t)
	d, err := Open(mustInit(t))
	testcheck.Must(t, err)
	defer d.Close()
	crash := Crash{Index: 812, Work: "an operation", Place: "ledger.hold", Program: "0.12.0"}
	testcheck.Must(t, d.WriteCrash(crash))
	data, err := os.ReadFile(d.CrashFile())
	const golden = "ballast crash 1\n" + `{"index":812,"work":"an operation","place":"ledger.hold","program":"0.12.0"}` + "\ncrc32c "
	if err != nil || !strings.HasPrefix(string(data), golden) {
		t.Errorf("the file has %q, %v", data, err)
	}
	if got, err := d.Crash(); err != nil || *got != crash {
		t.Errorf("got %v, %v", got, err)
	}
	testcheck.Must(t, os.WriteFile(d.CrashFile(), data[1:], fileMode))
	if _, err := d.Crash(); err == nil {
		t.Error("a damaged record is taken for none")
	}
	testcheck.Must(t, d.RemoveCrash())
	if got, err := d.Crash(); got != nil || err != nil {
		t.Errorf("after the removal: %v, %v", got, err)
	}
}
