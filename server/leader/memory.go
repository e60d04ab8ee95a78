package leader

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
)

// MemoryConfig configures a Memory.
type MemoryConfig struct {
	LocalID raft.ServerID
	Gate    *gate.Gate
	// Limit returns how much memory this member may use in bytes, or 0 if it is not known.
	Limit func() uint64
	// State returns the memory that the state needs on every member.
	State func() resources.Footprint
	// IDBudget returns the current settings, and the value of id_budget_bytes that operators
	// chose. SetIDBudget changes the current value.
	IDBudget    func() (now format.Settings, wished uint64)
	SetIDBudget func(ctx context.Context, bytes uint64) error
	Logger      hclog.Logger
}

// Memory keeps the state small enough for the smallest voter. It first reduces the memory for
// operation ids, then refuses new accounts and labels, and at last all operations that make the
// state grow. internal/resources/README.md has the rules. Only Room's goroutine uses it. A nil
// Memory does nothing.
type Memory struct {
	cfg MemoryConfig
	// limits has the voters' last answers, because a voter that is down must be able to start
	// again.
	limits map[raft.ServerID]uint64
	level  resources.Level
	// least is the lowest of them, or 0 if none is known.
	least atomic.Uint64
}

// NewMemory returns a Memory.
func NewMemory(cfg MemoryConfig) *Memory { return &Memory{cfg: cfg} }

// rest ends a leader's duties.
func (m *Memory) rest() {
	if m == nil {
		return
	}
	m.limits, m.level = nil, resources.Unwatched
	m.least.Store(0)
	m.cfg.Gate.AllowGrowth()
}

// check acts on the other voters' answers.
func (m *Memory) check(ctx context.Context, answers []cluster.Answer) {
	if m == nil {
		return
	}
	smallest, limit := m.smallest(answers)
	m.least.Store(limit)
	state := m.cfg.State()
	level := state.Next(m.level, limit)
	switch need := state.Needs(limit); {
	case level >= resources.Low && m.level < resources.Low:
		m.cfg.Logger.Error("memory is low: operations that make the state grow are refused",
			"smallest", smallest, "limit", limit, "state", need.State, "install_needs", need.Peak)
	case level < resources.Low && m.level >= resources.Low:
		m.cfg.Logger.Info("memory is sufficient again: the state may grow", "smallest", smallest, "limit", limit)
	}
	m.level = level
	// Each request looks at the state itself, because an import adds tens of megabytes a second.
	m.cfg.Gate.LimitGrowth(func(growth gate.Growth) string {
		now := m.cfg.State()
		need := now.Needs(limit)
		var refused, allowed string
		switch {
		case now.Next(level, limit) >= resources.Low:
			refused, allowed = format.WhatGrows(), "credits and debits"
		case growth == gate.NewAccounts && !need.AccountsFit(limit):
			refused, allowed = "accounts and labels", "all other operations"
		default:
			return ""
		}
		return fmt.Sprintf("new %s are refused: the memory of %s is %s, and with this state a member needs at least %s; "+
			"give it more memory (docs/runbooks/memory-low.md); %s go on, and the rest resumes by itself once there is room",
			refused, cluster.Name(smallest), render.Bytes(limit), render.Bytes(now.Enough()), allowed)
	})
	m.fitIDs(ctx, limit, state)
}

// smallest returns the voter with the least memory. A limit of 0: none is known.
func (m *Memory) smallest(answers []cluster.Answer) (id raft.ServerID, limit uint64) {
	limits := map[raft.ServerID]uint64{m.cfg.LocalID: m.cfg.Limit()}
	for _, a := range answers {
		limits[a.Server.ID] = m.limits[a.Server.ID]
		if a.Err == nil {
			limits[a.Server.ID] = a.Progress.MemoryLimit
		}
	}
	m.limits = limits
	for one, bytes := range limits {
		isLower := bytes < limit || bytes == limit && one < id
		if bytes > 0 && (limit == 0 || isLower) {
			id, limit = one, bytes
		}
	}
	return id, limit
}

// fitIDs lowers the budget for operation ids to what fits, and later raises it again up to the
// operators' value. It waits until the ids almost need the change, because an unused budget costs
// nothing.
func (m *Memory) fitIDs(ctx context.Context, limit uint64, state resources.Footprint) {
	if limit == 0 {
		return
	}
	settings, wished := m.cfg.IDBudget()
	now, fits := settings.IDBudgetBytes, fsm.IDBudget(settings, state.IDBudget(limit))
	next := min(max(fits-fits/8, format.MinIDBudgetBytes), wished) // leave some margin, so that it lasts for a while
	switch {
	case next == now, fsm.IDBudget(settings, state.IDs) < min(now, fits)/4*3: // not urgent
	case now > fits, next > now+now/4, next == wished && now < wished:
		if err := m.cfg.SetIDBudget(ctx, next); err != nil {
			m.cfg.Logger.Warn("the memory for operation ids could not be changed; the leader will try again", "to", next, "error", err)
			return
		}
		m.cfg.Logger.Warn("the memory for operation ids was changed to what the smallest voter has room for",
			"was", now, "is", next, "set", wished)
	}
}

// Unfit returns an error if a member with this much memory must not join or, with votes, must not
// vote. A member as large as the smallest voter may always replace another. A limit of 0 is
// unknown.
func (m *Memory) Unfit(limit uint64, votes bool) error {
	least, state := m.least.Load(), m.cfg.State()
	need, enough := state.Needs(limit), min(least, state.Enough())
	switch {
	case limit == 0 || least == 0 || limit >= least:
	case need.Start > limit:
		return fmt.Errorf("the member's memory limit is %s, which is too little to start with this state: give it at least %s",
			render.Bytes(limit), render.Bytes(enough))
	case votes && !need.AccountsFit(limit):
		return fmt.Errorf("the member's memory limit is %s (the lowest of all voters), so "+
			"accounts could no longer be created if the member became a voter: "+
			"give it at least %s", render.Bytes(limit), render.Bytes(enough))
	}
	return nil
}
