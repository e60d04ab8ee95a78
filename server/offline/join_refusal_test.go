package offline

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/datadir"
)

// A refusal must not advise giving up a member, or name a flag that join-logs lacks.
func TestJoinGivesItsOwnAdviceForAWrongDirectory(t *testing.T) {
	v := newVolumeTest(t, "wal")
	v.must(v.open(raftv1.Stage_STAGE_BLANK).Prepare(0))
	parent, empty := filepath.Dir(v.dir), t.TempDir()
	link := filepath.Join(parent, "link")
	v.must(os.Chmod(parent, 0o700))
	v.must(os.Chmod(empty, 0o700))
	v.must(os.Symlink(v.dir, link))
	harmful := regexp.MustCompile(`--data-dir|members remove|ballastd init`)
	refuses := func(want string, dirs ...string) {
		t.Helper()
		_, err := PlanJoin(dirs, hclog.NewNullLogger())
		if err == nil || !strings.Contains(err.Error(), want) || harmful.MatchString(err.Error()) {
			t.Errorf("%q: want %q, and no advice for a member that starts, in: %v", dirs, want, err)
		}
	}
	for _, path := range []string{parent, empty, filepath.Join(parent, "missing"), os.DevNull} {
		refuses("data_dir in its configuration", path)
	}
	refuses("give each data directory once", v.dir, v.dir)
	refuses("give each data directory once", v.dir, link)

	running, err := datadir.Inspect(v.dir)
	v.must(err)
	defer running.Close()
	refuses("stop that process first", v.dir)
}
