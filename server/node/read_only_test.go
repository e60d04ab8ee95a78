package node

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// remountable is a file system that is read-only until writable is set.
type remountable struct {
	vfs.OS
	writable atomic.Bool
}

func (r *remountable) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if r.writable.Load() {
		return r.OS.OpenFile(name, flag, perm)
	}
	return vfs.ReadOnly(r.OS).OpenFile(name, flag, perm)
}

// ReadDir makes the start fail. Its first real write does not go through the host's file system.
func (r *remountable) ReadDir(name string) ([]string, error) {
	if r.writable.Load() {
		return r.OS.ReadDir(name)
	}
	return nil, syscall.EROFS
}

func TestAMemberReportsAReadOnlyFileSystem(t *testing.T) {
	c, disk := initialised(t, loopback(1)), &remountable{}
	r := startWith(t, c, func(o *Options) { o.Host.FS = disk })
	defer r.stop()
	var s *ballastv1.StatusResponse
	eventually(t, "it names the cause", func() bool {
		s, _ = ballastv1.NewOperatorServiceClient(r.conn).Status(t.Context(), &ballastv1.StatusRequest{WhileStarting: true})
		if len(r.ended) > 0 || s.GetPhase() == ballastv1.Phase_PHASE_ALONE {
			r.stop()
			t.Fatalf("it has started or ended: %v", <-r.ended)
		}
		return slices.ContainsFunc(conditions.Of(s), conditions.DiskReadOnly.Is)
	})
	if s.GetName() != "node-1" || len(s.GetConditions()) != 1 || !strings.HasPrefix(s.GetState(), "cannot start") {
		t.Errorf("it says %v", s)
	}
	must(t, r.conn.Close())
	disk.writable.Store(true)
	if err := <-r.ended; !errors.Is(err, syscall.EROFS) {
		t.Errorf("it ended with %v, so its service manager may not start it again", err)
	}
	r = start(t, c)
	defer r.end(t)
	r.status(t)
}
