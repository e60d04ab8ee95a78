package main

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const staleHelp = "accept data that may be out of date; needs no leader, unless you use a token"

// readFlags says how a command reads: linearizably, or stale if the user asked for that.
type readFlags struct {
	stale bool
	state *ballastv1.ReadState // from the newest answer
}

func (r *readFlags) addFlags(flags *pflag.FlagSet) {
	flags.BoolVar(&r.stale, "stale", false, staleHelp)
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
func (r *readFlags) write(a *cli.App, grid *render.Grid, value any) error {
	if err := a.Write(grid, value); err != nil {
		return err
	}
	if since := r.state.GetEndedSince(); since != 0 {
		a.Note("The list has everything that ended since %s. Statements go further back.", timetext.Words(since))
	}
	r.printAge(a)
	return nil
}

// printAge writes to stderr how old a stale answer is.
func (r *readFlags) printAge(a *cli.App) {
	if r.state.GetStale() {
		a.Note("%s", r.age())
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
