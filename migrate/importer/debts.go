package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// A balance below its account's floor arrives as an overrun, within a debt limit of that account
// alone. A lower floor would let the customer spend down to it again after paying. The import takes
// that limit back after its rows, because the limit would write off later charges.

// statedDebtLimit returns the debt limit of the accounts that are opened, or nil if they follow
// their ledger.
func (r *run) statedDebtLimit() *int64 {
	if r.DebtLimit == "" {
		return nil
	}
	return new(r.debtLimit)
}

// planDebt plans the debt limit that an account needs, and reports whether that is a change.
func (p *plan) planDebt(account string, debt, presentLimit int64, version uint64) bool {
	p.summary.Debts++
	p.noteIndebted(account)
	if debt <= presentLimit {
		return false
	}
	p.debtLimits = append(p.debtLimits, newDebtLimit(account, version, debt))
	return true
}

func (p *plan) noteIndebted(account string) {
	if p.indebted == nil {
		p.indebted = map[string]bool{}
	}
	p.indebted[account] = true
}

// debtID starts the id of every operation by which an import sets a debt limit.
const debtID = opid.ImportDebt

func newDebtLimit(account string, version uint64, limit int64) *ballastv1.Operation {
	id := shortID(fmt.Sprintf("%s%s:%d:%d", debtID, account, version, limit), debtID)
	return client.NewSetLimits(account, client.Limits{}, client.WithDebtLimit(limit), client.ID(id))
}

func newNoDebtLimit(account string, version uint64) *ballastv1.Operation {
	id := shortID(fmt.Sprintf("%s%s:%d:none", debtID, account, version), debtID)
	return client.NewSetLimits(account, client.Limits{}, client.WithNoDebtLimit(), client.ID(id))
}

// planFileDebts raises each account's limit to its deepest debt.
func (p *plan) planFileDebts(projections map[string]*projection) {
	for _, name := range slices.Sorted(maps.Keys(projections)) {
		of := projections[name]
		if of.shortLine != 0 {
			p.summary.Debts++
		}
		limit := max(of.debtLimit, of.floor-of.lowest)
		if limit > of.debtLimit {
			p.noteIndebted(name)
			p.debtLimits = append(p.debtLimits, newDebtLimit(name, of.ours.GetVersion(), limit))
		}
	}
}

// takeBackDebtLimits gives each debtor the limit that it had before an import raised it.
func (r *run) takeBackDebtLimits(ctx context.Context) error {
	if len(r.plan.indebted) == 0 {
		return nil
	}
	var mu sync.Mutex
	var limits []*ballastv1.Operation
	group, reading := errgroup.WithContext(ctx)
	group.SetLimit(statementReaders)
	err := r.eachAccount(reading, slices.Sorted(maps.Keys(r.plan.indebted)), func(a *ballastv1.Account) {
		group.Go(func() error {
			op, err := r.restoringDebtLimit(reading, a)
			if op != nil {
				mu.Lock()
				defer mu.Unlock()
				limits = append(limits, op)
			}
			return err
		})
	})
	if err := cmp.Or(group.Wait(), err); err != nil {
		return err
	}
	return r.setDebtLimits(ctx, limits)
}

// errFound ends the reading of a statement.
var errFound = errors.New("the entry is found")

// restoringDebtLimit returns the operation that gives an account the limit of its newest entry
// about limits that no import has written for a debt. It returns nil if the account has that limit.
func (r *run) restoringDebtLimit(ctx context.Context, a *ballastv1.Account) (*ballastv1.Operation, error) {
	if !a.GetOwnDebtLimit() {
		return nil, nil
	}
	var own *int64
	raised := false
	err := r.readStatement(ctx, a.GetId(), a.GetLastSequence(), 0, func(page []*ballastv1.Entry, _ bool) error {
		for _, e := range page {
			if strings.HasPrefix(e.GetOperationId(), debtID) {
				raised = true
			} else if e.GetLimits() != nil {
				own = activity.StatedDebtLimit(e.GetLimits())
				return errFound
			}
		}
		return nil
	})
	switch {
	case err != nil && !errors.Is(err, errFound):
		return nil, err
	case !raised || own != nil && *own == a.GetDebtLimit():
		return nil, nil
	case own == nil:
		return newNoDebtLimit(a.GetId(), a.GetVersion()), nil
	}
	return newDebtLimit(a.GetId(), a.GetVersion(), *own), nil
}

// projectExisting adds the existing accounts on which the file may leave a debt, and returns the
// rows that are booked. An opening debt is a fact, so any account may get one. For other rows, the
// account's money must come only from opening balances and from rows of this file.
//
// If debts are accepted, a row that was booked as an overrun is sent as one again, or it would
// conflict.
func (r *run) projectExisting(ctx context.Context, projections map[string]*projection, accepted bool) (booked lines, err error) {
	p, movements := r.plan, map[string]*int{} // of each account, without opening balances
	entries, overruns := newKeys(r.seed), newKeys(r.seed)
	defer entries.close()
	defer overruns.close()
	err = r.readStatements(ctx, p.accounts, r.newest, 0, func(account string) func(*ballastv1.Entry) error {
		count := new(1) // stands for history that has expired
		movements[account] = count
		return func(e *ballastv1.Entry) error {
			id := e.GetOperationId()
			if strings.HasPrefix(id, debtID) && accepted {
				p.noteIndebted(account)
			}
			if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED {
				*count--
			}
			if e.GetAmount() == 0 {
				return nil
			}
			key := bookingKey(rowOf(account, e), id)
			if !e.GetOpeningBalance() {
				*count++
			}
			if e.GetOverrun() && accepted {
				return errors.Join(entries.add(key, 0), overruns.add(key, 0))
			}
			return entries.add(key, 0)
		}
	})
	if err != nil || len(movements) == 0 {
		return nil, err
	}
	booked = slices.Clone(p.duplicates)
	if err := errors.Join(p.findBooked(entries, booked.add), p.findBooked(overruns, p.overruns.add)); err != nil {
		return nil, err
	}
	err = r.eachRow(func(next *row) error {
		if count := movements[next.account]; count != nil && booked.has(next.line) {
			*count--
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(movements, func(_ string, count *int) bool { return *count > 0 && !r.OpeningBalances })
	return booked, r.eachAccount(ctx, slices.Collect(maps.Keys(movements)), func(a *ballastv1.Account) {
		projections[a.GetId()] = &projection{ours: a, floor: a.GetFloor(), balance: a.GetAvailable() + a.GetFloor(), debtLimit: a.GetDebtLimit()}
	})
}

// eachAccount reads any number of accounts, and calls do with those that exist.
func (r *run) eachAccount(ctx context.Context, ids []string, do func(*ballastv1.Account)) error {
	for some := range slices.Chunk(ids, accountsPerCall) {
		var found []*ballastv1.Account
		err := r.retry(ctx, func(ctx context.Context) (err error) {
			found, _, err = r.store.Accounts(ctx, some)
			return err
		})
		if err != nil {
			return err
		}
		for _, a := range found {
			do(a)
		}
	}
	return nil
}

// setDebtLimits sends planned limits. If a higher limit is refused, so is its overrun, which the
// report then names.
func (r *run) setDebtLimits(ctx context.Context, limits []*ballastv1.Operation) error {
	for ops := range slices.Chunk(limits, accountsPerCall) {
		for _, op := range ops {
			op.Attempt, op.IssuedAt = r.Attempt, r.issuedAt
		}
		if _, _, err := r.submit(ctx, ops); err != nil {
			return err
		}
	}
	return nil
}
