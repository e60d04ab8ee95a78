package sim

import (
	"errors"
	"slices"
	"strings"
	"syscall"

	"github.com/ballastdb/ballast/server/datadir"
)

// The refusals that are right for a volume, by what has happened to it.
var (
	whenWiped      = []datadir.Problem{datadir.Missing}
	whenGivenUp    = []datadir.Problem{datadir.Removed, datadir.Replaced, datadir.LeftBehind}
	whenRolledBack = append([]datadir.Problem{datadir.RolledBack}, whenGivenUp...) // the operator gives it up too
	whenForked     = []datadir.Problem{datadir.LeftBehind}
)

// judgeEnd checks that a member which ended by itself gave a reason that fits its faults. It
// returns its refusal, if any.
func (p *process) judgeEnd() error {
	h := p.host
	if p.failure == nil {
		h.w.say("%s has ended", h.name)
		return nil
	}
	h.w.say("%s has ended by itself: %v", h.name, p.failure)
	if refused, is := errors.AsType[*datadir.RefusedError](p.failure); is {
		h.judgeRefusal(refused)
		return refused
	}
	switch {
	case p.diskExplains(p.failure):
		h.w.count("a member ended because of its disk", 1)
	case strings.Contains(p.failure.Error(), "removes the entries that were never committed"): // see diskpolicy.Offers.CutLog
		h.w.count("a member ended to cut its log", 1)
	default:
		h.w.broken("a member ended without a fault", "%s: %v", h.name, p.failure)
	}
	return nil
}

func (h *host) judgeRefusal(refused *datadir.RefusedError) {
	h.w.count("refused: "+string(refused.Problem), 1)
	switch right := h.stray.Load(); {
	case h.w.forked.Load() && slices.Contains(whenForked, refused.Problem):
	case right == nil:
		h.w.broken("a member on untouched data is refused", "%s: %v", h.name, refused)
	case !slices.Contains(*right, refused.Problem):
		h.w.broken("a member is refused for a wrong reason", "%s, expected one of %q: %v", h.name, *right, refused)
	}
}

// diskExplains reports whether a failure names a fault that the disk has had.
func (p *process) diskExplains(failure error) bool {
	says := func(text string) bool { return strings.Contains(failure.Error(), text) } // raft does not wrap errors
	return p.failed.Load() && says(syscall.EIO.Error()) ||
		p.hung.Load() && (says("the disk of the raft log hangs") || says("raft did not stop within"))
}
