package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// readFlags says how a command reads: linearizably, or stale if the user asked for that.
type readFlags struct {
	stale bool
	state *ballastv1.ReadState // from the newest answer
}

func (r *readFlags) addFlags(flags *pflag.FlagSet) {
	flags.BoolVar(&r.stale, "stale", false, "read from any member, even without a leader; the data may be out of date")
}

func (r *readFlags) options() []client.ReadOption {
	return append(r.choice(), client.OnState(func(s *ballastv1.ReadState) { r.state = s }))
}

// choice returns the options for a secondary read. It has the same consistency, and its state is
// not shown.
func (r *readFlags) choice() []client.ReadOption {
	if r.stale {
		return []client.ReadOption{client.Stale()}
	}
	return nil
}

// readView is a ReadState in JSON.
type readView struct {
	Index   uint64 `json:"index"`
	LogTime string `json:"log_time"`
	Stale   bool   `json:"stale"`
	// AgeSeconds is how long ago the member last heard from a leader. It is null if that never
	// happened since its start, or if the read was not stale.
	AgeSeconds *float64 `json:"age_seconds"`
}

func (r *readFlags) view() *readView {
	v := &readView{Index: r.state.GetIndex(), LogTime: timetext.Format(r.state.GetLogTime()), Stale: r.state.GetStale()}
	if age := r.state.GetAge(); v.Stale && age >= 0 {
		seconds := time.Duration(age).Seconds()
		v.AgeSeconds = &seconds
	}
	return v
}

// viewIfStale returns view for a stale read, and otherwise nil.
func (r *readFlags) viewIfStale() *readView {
	if !r.stale {
		return nil
	}
	return r.view()
}

// write shows the answer of a read, and how old it is.
func (r *readFlags) write(a *app, grid *render.Grid, value any) error {
	if err := a.write(grid, value); err != nil {
		return err
	}
	r.printAge(a)
	return nil
}

// printAge writes to stderr how old a stale answer is.
func (r *readFlags) printAge(a *app) {
	if r.state.GetStale() {
		a.note("%s", r.age())
	}
}

func (r *readFlags) age() string {
	at := fmt.Sprintf("stale: as of log index %d", r.state.GetIndex())
	if stamp := timetext.Format(r.state.GetLogTime()); stamp != "" {
		at += ", log time " + stamp
	}
	switch age := time.Duration(r.state.GetAge()); {
	case age < 0:
		return at + "; the member has not heard from a leader since it started"
	case age == 0:
		return at + "; the member believes that it leads"
	default:
		return at + fmt.Sprintf("; the member last heard from a leader %s ago", age.Round(time.Millisecond))
	}
}

// lookAround asks all members for their status. A member that does not answer delays the others
// only briefly.
func lookAround(ctx context.Context, c *client.Client) []client.MemberStatus {
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	return c.Operator().StatusOfAll(ctx)
}

// chooseSource returns the member to copy from. That is the named one, or else a follower,
// preferably a non-voter that has all entries. It takes the leader only if there is no other
// member. ready returns why a member cannot be copied from yet. The error says what the command
// waits for.
func chooseSource(
	answers []client.MemberStatus, from string, ready func(*ballastv1.StatusResponse) error,
) (found *ballastv1.StatusResponse, endpoint string, err error) {
	err = errors.New("no follower answers: see ballast status, or read from any member, even the leader, with --from NAME")
	if from != "" {
		err = fmt.Errorf("no member with the name %q answers", from)
	}
	best := 0
	for _, m := range answers {
		s := m.Status
		if s == nil || from != "" && s.GetName() != from {
			continue
		}
		rank := sourceRank(s)
		if from == "" && rank == 0 {
			continue
		}
		if err = ready(s); err != nil {
			continue
		}
		if found == nil || rank > best {
			found, endpoint, best = s, m.Endpoint, rank
		}
	}
	if found == nil {
		return nil, "", err
	}
	return found, endpoint, nil
}

// wholeJournal returns an error if a member lacks entries.
func wholeJournal(s *ballastv1.StatusResponse) error {
	if s.GetJournal().GetHoles() > 0 {
		return fmt.Errorf("%s is still fetching journal entries from other members", s.GetName())
	}
	return nil
}

// sourceRank says how suitable a member is as a source; 0 for a leader that has followers.
func sourceRank(s *ballastv1.StatusResponse) int {
	if s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER && len(s.GetMembers()) > 1 {
		return 0
	}
	if wholeJournal(s) != nil {
		return 1
	}
	for _, m := range s.GetMembers() {
		if m.GetName() == s.GetName() && m.GetRole() == ballastv1.Role_ROLE_NON_VOTER {
			return 3
		}
	}
	return 2
}
