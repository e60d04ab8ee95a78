package model

import (
	"maps"
	"math"
	"slices"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

type account struct {
	id, parent, ledger    string
	posted, held          int64
	floor                 int64
	debtLimit             *int64 // its own; nil: none
	heldCash              int64  // what holds have set aside of the cash, while the account owes for charges
	ceiling               int64  // math.MaxInt64: none
	lowBalance            int64
	frozen, frozenCredits bool
	suspended             bool // never together with frozen
	closed                bool
	labels                map[string]string // clones share the map, so a change replaces it
	caps
	allowances [2]allowance               // the one without a name, and the other
	lastPlans  [2]*ballastv1.SetAllowance // their newest terms, even if they are off
	policy     *ballastv1.SetTopUpPolicy  // nil: none
	terms      *ballastv1.SetTopUpPolicy  // of the newest policy, even if that was removed
	paused     bool                       // the policy is
	disputed   bool                       // a chargeback has paused it
	removedAt  int64                      // when the policy was last removed
	openTopUp  string
	declined   declined
	cards      cardHistory
	// version and last follow the entries.
	version, last uint64
}

const day = int64(24 * time.Hour)

// periodStart returns when the period began that now lies in. One period begins at from.
func periodStart(from string, length, now int64) int64 {
	anchor, _ := time.Parse("2006-01-02T15:04:05", from) // the load writes it so
	return now - ((now-anchor.UnixNano())%length+length)%length
}

func (b *Books) nextSerial() int {
	b.serial++
	return b.serial
}

// levels returns an account and its ancestors, the root last. It is empty for a system account.
func (b *Books) levels(id string) (levels []*account) {
	for a := b.accounts[id]; a != nil; a = b.accounts[a.parent] {
		levels = append(levels, a)
	}
	return levels
}

// root returns the account that pays for this one.
func (b *Books) root(id string) *account {
	levels := b.levels(id)
	return levels[len(levels)-1]
}

// isSuspended reports whether an account or one of its ancestors is suspended.
func (b *Books) isSuspended(id string) bool {
	return slices.ContainsFunc(b.levels(id), func(a *account) bool { return a.suspended })
}

// versionOf returns the version that callers see. It includes those of the account's ancestors.
func (b *Books) versionOf(id string) (version uint64) {
	for _, a := range b.levels(id) {
		version += a.version
	}
	return version
}

// Available returns what an account can spend, or 0 if it does not exist.
func (b *Books) Available(id string) int64 {
	if b.accounts[id] == nil {
		return 0
	}
	root := b.root(id)
	available := root.posted - root.held - root.floor - b.restricted(root.id)
	switch {
	case root.id == id:
		return available
	case b.blocked(id, "") != applied, b.isSuspended(id):
		return min(available, 0)
	}
	return min(available, max(0, b.capRoom(id, 0)))
}

// Read returns the fields of an account that the model knows, or nil if it does not exist.
func (b *Books) Read(id string) *ballastv1.Account {
	a := b.accounts[id]
	if a == nil {
		return nil
	}
	left, _ := b.inGrants(id)
	read := &ballastv1.Account{
		Id: id, Parent: a.parent, Posted: a.posted, Held: a.held, Available: b.Available(id), Granted: left - b.restricted(id),
		Floor: a.floor, LowBalance: a.lowBalance, Frozen: a.frozen || a.suspended, FrozenCredits: a.frozenCredits,
		Closed: a.closed, Version: b.versionOf(id), LastSequence: a.last, Labels: a.labels,
	}
	root := a
	for root.parent != "" {
		root = b.accounts[root.parent]
	}
	limit, stated := b.debtLimit(root)
	if read.DebtLimit = limit; !stated {
		read.NoDebtLimit = new(true)
	}
	if a.debtLimit != nil {
		read.OwnDebtLimit = new(true)
	}
	if a.suspended {
		read.Suspended = new(true)
	}
	if left := b.restricted(id); left != 0 {
		read.Restricted = &left
	}
	if a.ceiling != math.MaxInt64 {
		read.Ceiling = new(a.ceiling)
	}
	a.caps.describe(read)
	return read
}

func (b *Books) createLedger(op *ballastv1.CreateLedger) Answer {
	if _, exists := b.ledgers[op.GetName()]; exists {
		return refuse(ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS)
	}
	b.ledgers[op.GetName()] = op.DebtLimit
	b.Postings.add(ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED, "", "", posting{})
	return Answer{Code: applied}
}

// createAccount knows no closed parents and no fifth level: the load has none.
func (b *Books) createAccount(op *ballastv1.CreateAccount) Answer {
	if b.accounts[op.GetAccount()] != nil {
		return refuse(ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS)
	}
	a := &account{id: op.GetAccount(), parent: op.GetParent(), floor: op.GetFloor(), debtLimit: op.DebtLimit, ceiling: math.MaxInt64}
	a.ledger = op.GetLedger()
	if op.Ceiling != nil {
		a.ceiling = op.GetCeiling()
	}
	a.labels = op.GetLabels()
	b.accounts[a.id] = a
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED)
}

// changed books a change of an account that moves nothing.
func (b *Books) changed(a *account, kind ballastv1.EntryKind) Answer {
	b.Postings.add(kind, "", a.id, posting{})
	return Answer{Code: applied, Account: a.id, Posted: a.posted}
}

// toChange returns an account whose settings may be changed, or why not.
func (b *Books) toChange(id string, needsOwnMoney bool) (*account, ballastv1.ResultCode) {
	switch a := b.accounts[id]; {
	case a == nil:
		return nil, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT
	case a.closed:
		return nil, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED
	case needsOwnMoney && a.parent != "":
		return nil, ballastv1.ResultCode_RESULT_CODE_HAS_PARENT
	default:
		return a, applied
	}
}

func (b *Books) setLimits(op *ballastv1.SetLimits) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	left, _ := b.inGrants(a.id)
	free := a.posted - a.held - left // the limits must still hold when the grants have ended
	if op.Floor != nil {
		if op.GetFloor() > a.floor && free < op.GetFloor() {
			return Answer{Code: ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS, Available: free}
		}
		a.floor = op.GetFloor()
	}
	if op.GetNoCeiling() {
		a.ceiling = math.MaxInt64
	} else if op.Ceiling != nil {
		if a.ceiling = op.GetCeiling(); a.posted > a.ceiling {
			return Answer{Code: ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED, Available: a.ceiling - a.posted}
		}
	}
	if op.DebtLimit != nil || op.GetNoDebtLimit() {
		a.debtLimit = op.DebtLimit
	}
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET)
}

func (b *Books) setFrozen(op *ballastv1.SetFrozen) Answer {
	a, code := b.toChange(op.GetAccount(), false)
	if a == nil {
		return refuse(code)
	}
	if op.GetSuspended() {
		a.suspended = !a.frozen
	} else {
		a.frozen, a.frozenCredits, a.suspended = op.GetFrozen(), op.GetCreditsToo(), false
	}
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET)
}

func (b *Books) setLowBalance(op *ballastv1.SetLowBalance) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	a.lowBalance = op.GetThreshold()
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE_SET)
}

// setLabels knows no limit on the number of labels: the load has two keys.
func (b *Books) setLabels(op *ballastv1.SetLabels, required map[string]string) Answer {
	a := b.accounts[op.GetAccount()] // it may be closed
	if a == nil {
		return refuse(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT)
	}
	for key, value := range required {
		if a.labels[key] != value {
			return refuse(ballastv1.ResultCode_RESULT_CODE_LABEL_MISMATCH)
		}
	}
	labels := map[string]string{}
	maps.Copy(labels, a.labels)
	maps.Copy(labels, op.GetLabels())
	for _, key := range op.GetRemove() {
		delete(labels, key)
	}
	a.labels = labels
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_LABELS_SET)
}

// closeAccount knows no top-ups: the load closes no account that has a policy.
func (b *Books) closeAccount(op *ballastv1.CloseAccount) Answer {
	a, code := b.toChange(op.GetAccount(), false)
	if a == nil {
		return refuse(code)
	}
	empty := a.posted == 0 && a.held == 0 && b.plain(a) == 0
	for _, h := range b.holds {
		empty = empty && (h.spender != a.id || h.ended != 0)
	}
	if !empty {
		return refuse(ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY)
	}
	for _, child := range b.accounts {
		if child.parent == a.id && !child.closed {
			return refuse(ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN)
		}
	}
	a.closed, a.allowances = true, [2]allowance{}
	return b.changed(a, ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED)
}
