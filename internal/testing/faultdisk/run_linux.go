package faultdisk

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// child is set in the environment of a process whose calls are intercepted.
const child = "BALLAST_FAULTDISK"

// impossible starts the message of a process in which the kernel does not allow this.
const impossible = "the file calls cannot be taken over: "

// Run runs a test, or a subtest, in a separate process, because intercepting calls cannot be
// undone. It returns when that process has ended. The test must call nothing else. If the kernel
// does not allow it, the test is skipped with a message.
func Run(t *testing.T, do func(*Disk)) {
	t.Helper()
	long.Test(t)
	if os.Getenv(child) == "" {
		names := strings.Split(t.Name(), "/")
		for i, name := range names {
			names[i] = "^" + regexp.QuoteMeta(name) + "$"
		}
		program, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		again := exec.CommandContext(t.Context(), program, "-test.v", "-test.run="+strings.Join(names, "/"))
		again.Env = append(os.Environ(), child+"=1")
		output, err := again.CombinedOutput()
		if _, reason, no := strings.Cut(string(output), impossible); no {
			t.Skip("the kernel does not let a process take over its file calls:", reason)
		}
		if err != nil {
			t.Errorf("%v\n%s", err, output)
		} else {
			t.Logf("%s", output)
		}
		return
	}
	disk, err := start()
	if err != nil {
		t.Fatal(impossible, err)
	}
	do(disk)
	if err := disk.Unmount(); err != nil {
		t.Error(err)
	}
}
