package diskpolicy

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/logstore"
)

// trims receives the retention that a log must apply.
type trims chan logstore.Retention

func (c trims) SetRetention(r logstore.Retention) { c <- r }

// TestRetentionWaitsForTheSettings: a starting member does not know the settings until it has
// applied its log. With the defaults, or those of its latest snapshot, it could delete entries that
// the cluster wants to keep.
func TestRetentionWaitsForTheSettings(t *testing.T) {
	const now = 1_785_000_000_000_000_000
	machine, err := fsm.Open(fsm.Config{Dir: "/", FS: vfs.NewMem(), Fatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	defer machine.Close()
	terms := make(chan uint64) // asked for, one at a time
	told := make(trims, 1)
	ctx, cancel := context.WithCancel(t.Context())
	end := make(chan struct{})
	go func() {
		defer close(end)
		trimLog(ctx, told, machine, func() uint64 { return <-terms })
	}()
	defer func() { cancel(); close(terms); <-end }()
	apply := func(index, term uint64, data []byte) {
		machine.ApplyBatch([]*raft.Log{{Index: index, Term: term, Type: raft.LogCommand, Data: data}})
	}
	terms <- 0 // nothing is known
	apply(2, 1, proposal.EncodeMarker(now, 1, 1))
	terms <- 2 // the leader's own first entry is not applied here yet
	settings, err := proposal.EncodeSettings(now, 1, "test", []proposal.Setting{
		{Number: proposal.SettingLogRetentionTime, Value: uint64(24 * time.Hour)},
	})
	if err != nil {
		t.Fatal(err)
	}
	apply(3, 1, settings)
	terms <- 2
	select {
	case r := <-told:
		t.Fatalf("the log keeps to %+v before the settings are known", r)
	default:
	}
	apply(4, 2, proposal.EncodeMarker(now, 1, 2))
	var r logstore.Retention
	select {
	case terms <- 2:
		r = <-told
	case r = <-told: // it looked at the state only now
	}
	if r.Age != 24*time.Hour {
		t.Errorf("the log keeps entries for %v, the settings say 24 h", r.Age)
	}
}
