package leader

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
)

// DiskMonitorConfig configures a Room. Zero times mean the defaults.
type DiskMonitorConfig struct {
	Raft    cluster.Raft
	LocalID raft.ServerID
	Roster  cluster.Roster
	Peers   cluster.Peers
	Gate    *gate.Gate
	// Own returns how much room this member's disk has.
	Own func() resources.Level
	// Memory gets the voters' answers. May be nil.
	Memory *Memory
	Logger hclog.Logger
	// Period is the time between two checks. Default 1 s.
	Period time.Duration
}

// DiskMonitor stops writes before the disks are full: it refuses them if no majority of the voters
// has room. It asks the other voters at each check. Run is its only goroutine.
// internal/resources/README.md has the rules.
type DiskMonitor struct {
	cfg DiskMonitorConfig

	// Only Run's goroutine uses it: the last message.
	lastMessage string
}

// NewDiskMonitor returns a Room. It does nothing until Run.
func NewDiskMonitor(cfg DiskMonitorConfig) *DiskMonitor {
	cfg.Period = cmp.Or(cfg.Period, time.Second)
	return &DiskMonitor{cfg: cfg}
}

// Run checks until ctx ends.
func (r *DiskMonitor) Run(ctx context.Context) {
	ticker := time.NewTicker(r.cfg.Period)
	defer ticker.Stop()
	for {
		r.check(ctx)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// voterDisks is what a leader knows about the voters' disks.
type voterDisks struct {
	voters, roomy int
	low           []string // names
	own           resources.Level
	answers       []cluster.Answer // of the other voters
}

// refusal returns why writes are refused, or "".
func (v voterDisks) refusal() string {
	switch {
	case len(v.low) > 0 && v.roomy <= v.voters/2:
		return fmt.Sprintf("writes are refused, because the disk of %s is low and, of %d voters, only %d answer and have free space: "+
			"make room there, or start the members that are down; nothing is lost, and writes resume once there is room",
			strings.Join(v.low, ", "), v.voters, v.roomy)
	case v.own >= resources.Tight:
		return "writes are refused, because the disk of the leader is nearly full and leadership could not be handed over yet: " +
			"make room there; nothing is lost, and writes resume once there is room"
	}
	return ""
}

// check acts on the current state of the voters' disks.
func (r *DiskMonitor) check(ctx context.Context) {
	if _, ok := cluster.Leads(r.cfg.Raft); !ok {
		r.cfg.Gate.AllowForRoom()
		r.cfg.Memory.rest()
		return
	}
	v, err := r.view(ctx)
	if err != nil {
		return // raft is shut down
	}
	r.cfg.Memory.check(ctx, v.answers)
	if why := v.refusal(); why != "" {
		r.cfg.Gate.StopForRoom(why)
		r.say(why, func() {
			r.cfg.Logger.Error("disks are low: writes are refused", "low", v.low, "voters", v.voters, "with_room", v.roomy)
		})
	} else {
		r.cfg.Gate.AllowForRoom()
		r.say("", func() { r.cfg.Logger.Info("there is enough disk space again, and writes are accepted") })
	}
}

// say logs each message once.
func (r *DiskMonitor) say(what string, log func()) {
	if what != r.lastMessage {
		r.lastMessage = what
		log()
	}
}

// view asks the other voters. The disk of a voter that does not answer cannot be used, so it counts
// as having no room.
func (r *DiskMonitor) view(ctx context.Context) (v voterDisks, err error) {
	configuration, _, err := cluster.Latest(r.cfg.Raft)
	if err != nil {
		return v, err
	}
	v.own = r.cfg.Own()
	for _, s := range configuration.Servers {
		if s.Suffrage != raft.Voter || s.ID != r.cfg.LocalID {
			continue
		}
		v.note(s.ID, v.own >= resources.Low)
	}
	v.answers = cluster.AskVoters(ctx, r.cfg.Peers, r.cfg.Roster, configuration, r.cfg.LocalID)
	for _, a := range v.answers {
		if a.Err != nil {
			v.voters++
			continue
		}
		v.note(a.Server.ID, a.Progress.LowDisk)
	}
	return v, nil
}

func (v *voterDisks) note(id raft.ServerID, low bool) {
	v.voters++
	if low {
		v.low = append(v.low, cluster.Name(id))
	} else {
		v.roomy++
	}
}
