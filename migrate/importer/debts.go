package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A balance below its account's floor arrives as an overrun, within a debt limit of that account
// alone. A lower floor would let the customer spend down to it again after paying.

// planDebt plans the debt limit that an account needs, and reports whether that is a change.
func (p *plan) planDebt(account string, debt, presentLimit int64, version uint64) bool {
	p.summary.Debts++
	if debt <= presentLimit {
		return false
	}
	p.debtLimits = append(p.debtLimits, newDebtLimit(account, version, debt))
	return true
}

// debtID starts the id of every operation by which an import sets a debt limit.
const debtID = "import-debt:"

func newDebtLimit(account string, version uint64, limit int64) *ballastv1.Operation {
	id := shortID(fmt.Sprintf("%s%s:%d:%d", debtID, account, version, limit), debtID)
	return client.NewSetLimits(account, client.Limits{}, client.WithDebtLimit(limit), client.ID(id))
}

// planFileDebts raises each account's limit to its deepest debt.
func (p *plan) planFileDebts(projections map[string]*projection) {
	p.debtors = map[string]int64{}
	for _, name := range slices.Sorted(maps.Keys(projections)) {
		of := projections[name]
		if of.shortLine != 0 {
			p.summary.Debts++
		}
		limit := max(of.debtLimit, of.floor-of.lowest)
		if limit > of.debtLimit {
			p.debtLimits = append(p.debtLimits, newDebtLimit(name, of.ours.GetVersion(), limit))
		}
		if limit > of.openingLimit && !of.keepsLimit {
			p.debtors[name] = of.openingLimit
		}
	}
}

// lowerDebtLimits leaves each debtor of a file a limit of what it owes after its last row, or
// the limit that it was opened with, if that is higher.
func (r *run) lowerDebtLimits(ctx context.Context) error {
	var limits []*ballastv1.Operation
	err := r.eachAccount(ctx, slices.Sorted(maps.Keys(r.plan.debtors)), func(a *ballastv1.Account) {
		if limit := max(r.plan.debtors[a.GetId()], a.GetFloor()-a.GetPosted()); limit < a.GetDebtLimit() {
			limits = append(limits, newDebtLimit(a.GetId(), a.GetVersion(), limit))
		}
	})
	if err != nil {
		return err
	}
	return r.setDebtLimits(ctx, limits)
}

// accountHistory is what resumeDebts needs from a statement.
type accountHistory struct {
	openedByImport, hasOwnLimits bool
	openingLimit                 int64
	movements                    int
}

// resumeDebts lets a run continue or repeat an earlier one, and returns the rows that are booked.
// A row that was booked as an overrun must be sent as one again, or it would conflict. An account
// still counts as new, and gets a projection, if an import has opened it and only the file's rows
// have moved its money.
func (r *run) resumeDebts(ctx context.Context, projections map[string]*projection) (booked lines, err error) {
	p, histories := r.plan, map[string]*accountHistory{}
	entries, overruns := newKeys(r.seed), newKeys(r.seed)
	defer entries.close()
	defer overruns.close()
	err = r.readStatements(ctx, p.accounts, r.newest, 0, func(account string) func(*ballastv1.Entry) error {
		h := &accountHistory{}
		histories[account] = h
		return func(e *ballastv1.Entry) error {
			id := e.GetOperationId()
			if id == accountOperation(r.IDPrefix, account) {
				h.openedByImport, h.openingLimit = true, e.GetLimits().GetDebtLimit()
			}
			h.hasOwnLimits = h.hasOwnLimits || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET && !strings.HasPrefix(id, debtID)
			if e.GetAmount() == 0 {
				return nil
			}
			h.movements++
			key := bookingKey(rowOf(account, e), id)
			if e.GetOverrun() {
				return errors.Join(entries.add(key, 0), overruns.add(key, 0))
			}
			return entries.add(key, 0)
		}
	})
	if err != nil || len(histories) == 0 {
		return nil, err
	}
	booked = slices.Clone(p.duplicates)
	if err := errors.Join(p.findBooked(entries, booked.add), p.findBooked(overruns, p.overruns.add)); err != nil {
		return nil, err
	}
	err = r.eachRow(func(next *row) error {
		if h := histories[next.account]; h != nil && booked.has(next.line) {
			h.movements--
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(histories, func(_ string, h *accountHistory) bool { return !h.openedByImport || h.movements > 0 })
	return booked, r.eachAccount(ctx, slices.Collect(maps.Keys(histories)), func(a *ballastv1.Account) {
		h := histories[a.GetId()]
		projections[a.GetId()] = &projection{
			ours: a, floor: a.GetFloor(), balance: a.GetPosted(),
			debtLimit: a.GetDebtLimit(), openingLimit: h.openingLimit, keepsLimit: h.hasOwnLimits,
		}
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

// checkDebts stops an import of debts into a cluster that has none.
func (r *run) checkDebts(ctx context.Context) error {
	if r.plan.summary.Debts == 0 {
		return nil
	}
	version, err := r.clusterVersion(ctx)
	if err == nil && version < feature.Overruns {
		r.plan.stop(fmt.Sprintf("%s would be in debt, which needs cluster version %d, and this cluster has %d: finish its upgrade first",
			render.Count(int(r.plan.summary.Debts), "account", "accounts"), feature.Overruns, version))
	}
	return err
}

// setDebtLimits sends planned limits. If a higher limit is refused, so is its overrun, which the
// report then names. A lower limit is refused if the account needs the higher one.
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
