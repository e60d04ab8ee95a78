package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// Backup gives what the fake has, in pieces, and then fails where it should. Without a backup, it
// is busy.
func (f *fakeCluster) Backup(_ *ballastv1.BackupRequest, stream grpc.ServerStreamingServer[ballastv1.BackupResponse]) error {
	if f.backup == nil {
		return outcome.Retryable("this member is busy with another backup")
	}
	if err := stream.Send(&ballastv1.BackupResponse{Index: 9, ExpectedBytes: uint64(len(f.backup))}); err != nil {
		return err
	}
	for piece := range slices.Chunk(f.backup, 100) {
		if err := stream.Send(&ballastv1.BackupResponse{Data: piece}); err != nil {
			return err
		}
	}
	return f.fail
}

// smallBackup is one that is whole, as far as the command line looks.
func smallBackup(t *testing.T) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := backup.NewWriter(&out, backup.About{Member: "node-2", Index: 9, Digest: "d1e5"})
	if err == nil {
		err = w.Frame(backup.Entries, bytes.Repeat([]byte("entries "), 100))
	}
	if err == nil {
		err = w.End()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestBackupFile: the file appears when all of it came, replaces nothing unasked, and nothing is
// left of one that broke off.
func TestBackupFile(t *testing.T) {
	f, address := startFake(t)
	f.status = &ballastv1.StatusResponse{Name: "node-2", Snapshot: &ballastv1.SnapshotStatus{Index: 9}}
	dir := t.TempDir()
	file := filepath.Join(dir, "bank.backup")
	whole := smallBackup(t)
	try := func(want int, says string, args ...string) {
		t.Helper()
		var out, errs bytes.Buffer
		args = append([]string{"backup", "--newest", "--endpoints", address}, args...)
		if code := run(t.Context(), args, cli.Streams{Out: &out, Err: &errs}); code != want ||
			!strings.Contains(out.String()+errs.String(), says) {
			t.Errorf("%q: exit %d, want %d and %q:\n%s%s", args, code, want, says, out.String(), errs.String())
		}
		names, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil || len(names) > 1 || len(names) == 1 && names[0] != file {
			t.Errorf("%q: left behind: %q, %v", args, names, err)
		}
	}
	f.backup = whole[:len(whole)-3]
	try(cli.ExitFailed, "the backup is damaged", file)
	f.backup, f.fail = whole, status.Error(codes.Unavailable, "the member stops")
	try(cli.ExitUnavailable, "the member stops", file)
	if _, err := os.Stat(file); err == nil {
		t.Fatal("a file appeared of what broke off")
	}
	f.fail = nil
	try(cli.ExitDone, fmt.Sprintf(",%d,d1e5", len(whole)), file, "-o", "csv")
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, whole) {
		t.Fatalf("the file is not what came: %v", err)
	}
	try(cli.ExitFailed, "exists and is kept", file)
	try(cli.ExitDone, "d1e5", file, "--force", "-o", "csv")
	f.backup = whole[:20]
	try(cli.ExitFailed, "the backup is damaged", file, "--force")
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, whole) {
		t.Fatalf("the file is not kept where its replacement broke off: %v", err)
	}
	try(cli.ExitFailed, "create a temporary file next to", filepath.Join(dir, "none", "x"))
}

func TestBackupPassesABusyMember(t *testing.T) {
	var addresses []string
	for i, name := range []string{"node-1", "node-2"} {
		f, address := startFake(t)
		f.status = &ballastv1.StatusResponse{Id: name, Name: name, Snapshot: &ballastv1.SnapshotStatus{Index: 9}}
		if i == 1 {
			f.backup = smallBackup(t)
		}
		addresses = append(addresses, address)
	}
	var out, errs bytes.Buffer
	args := []string{"backup", "-", "--newest", "--endpoints", strings.Join(addresses, ",")}
	code := run(t.Context(), args, cli.Streams{Out: &out, Err: &errs})
	if code != cli.ExitDone || !strings.Contains(errs.String(), "from node-2") {
		t.Errorf("exit code %d: %s", code, &errs)
	}
}
