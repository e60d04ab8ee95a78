package node

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/transport"
)

// TestOffersAreJudged has snapshots of committed entries, and how they relate to a member's log and
// state.
func TestOffersAreJudged(t *testing.T) {
	logOf := func(first, last, term uint64) []*raft.Log {
		logs := markers(first, last)
		for _, l := range logs {
			l.Term = term
		}
		return logs
	}
	for name, c := range map[string]struct {
		log         []*raft.Log
		applied     uint64
		index, term uint64
		want        transport.Verdict
	}{
		"a new member":                              {nil, 0, 10, 3, transport.Wanted},
		"the log ends before it":                    {logOf(2, 9, 1), 9, 10, 3, transport.Wanted},
		"the log ends with it":                      {logOf(2, 10, 3), 5, 10, 3, transport.InLog},
		"the log goes beyond it":                    {logOf(2, 20, 3), 20, 10, 3, transport.InLog},
		"the log ends with another entry":           {logOf(2, 10, 2), 5, 10, 3, transport.Conflicting},
		"the log goes another way before it":        {logOf(2, 20, 2), 5, 10, 3, transport.Conflicting},
		"the log begins beyond it":                  {logOf(15, 20, 3), 20, 10, 3, transport.Outgrown},
		"the state is past it, and there is no log": {nil, 20, 10, 3, transport.Outgrown},
		"the state is at it, and there is no log":   {nil, 10, 10, 3, transport.Outgrown},
	} {
		t.Run(name, func(t *testing.T) {
			f := newBase(t)
			log, err := logstore.Open(logstore.Options{
				Dir: t.TempDir(), Kind: logstore.Bolt, Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) },
			})
			must(t, err)
			defer func() { must(t, log.Close()) }()
			f.log = log
			must(t, f.snapshotting.openStaging())
			must(t, log.StoreLogs(c.log))
			if c.applied > 0 {
				f.machine.ApplyBatch(markers(2, c.applied))
			}
			found, err := f.snapshotting.offers.Judge(c.index, c.term)
			if err != nil || found != c.want {
				t.Errorf("found %v, %v, want %v", found, err, c.want)
			}
		})
	}
}
