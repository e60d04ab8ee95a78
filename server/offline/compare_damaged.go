package offline

import (
	"errors"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// notComparable refuses a damaged directory for a comparison. The cluster cannot continue from it,
// but it may have acknowledged entries that s lacks, so the error says how to get those back.
func (s *Survivor) notComparable(damaged *Survivor) (err error) {
	dir, lock, err := datadir.LockForSalvage(damaged.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	log, err := logstore.Salvage(dir.Raft())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	found := logGaps(log)
	if len(damaged.Damage) > 0 {
		found = append(found, "its snapshot is damaged")
	} else if len(found) == 0 {
		found = append(found, damaged.Log.Error())
	}
	return fmt.Errorf("%s is damaged and cannot be compared, so leave it out, but keep it. Its raft log ends at index %d, and this "+
		"member's at index %d. After the recovery, get back what only that directory has: ballast cluster finish-restore %[1]s --all. "+
		"Found: %[4]s",
		damaged.Dir, log.Last, s.Index, strings.Join(found, "; "))
}
