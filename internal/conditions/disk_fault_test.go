package conditions

import (
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestADiskFaultIsClassifiedByItsCode(t *testing.T) {
	const path = "/mnt/no space left/read-only file system/.probe.tmp"
	for code, want := range map[syscall.Errno][2]string{
		syscall.EIO:    {DiskNotWritable.Name, DiskNotWritable.Runbook},
		syscall.EROFS:  {DiskReadOnly.Name, DiskReadOnly.Runbook},
		syscall.EDQUOT: {DiskNotWritable.Name, InodesLow.Runbook},
		syscall.ENFILE: {DiskNotWritable.Name, InodesLow.Runbook},
	} {
		err := &fs.PathError{Op: "write", Path: path, Err: code}
		wrapped := fmt.Errorf("%w, so nothing was written", err)
		s := &ballastv1.StatusResponse{Activity: "leads", Disk: &ballastv1.DiskStatus{Problem: wrapped.Error()}}
		Report(s, []Condition{OfDiskError(wrapped)})
		for _, c := range append(Of(s), OfDiskProblem(err.Error())) {
			if got := [2]string{c.Check, c.Page}; got != want || len(Of(s)) != 1 {
				t.Errorf("%v: %v of %d conditions, want %v", code, got, len(Of(s)), want)
			}
		}
	}
}
