package importer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// accountsPerCall is how many accounts one call reads or creates. The wire allows 1,000.
const accountsPerCall = 500

// accounts are the accounts that the file names. They are on disk, in the order in which they first
// appear.
type accounts struct {
	rows *keys  // the account of each row
	list *spool // one account for each row, with its number of rows as units
	// opens has the positions of accounts to open, refused those of accounts that cannot be used.
	// All others exist.
	opens, refused lines
	count          int
}

type account struct {
	name  string
	place int // from 0
	line  int // the first line that names it
	rows  int64
}

func newAccounts(seed maphash.Seed) (*accounts, error) {
	list, err := newSpool()
	return &accounts{rows: newKeys(seed), list: list}, err
}

// buildList makes the list after all rows were read.
func (a *accounts) buildList(rows *spool) (err error) {
	counts := newLineValues() // by the first line of each account
	defer func() { err = errors.Join(err, counts.close()) }()
	var first key
	count := 0
	for next, err := range a.rows.sorted() {
		if err != nil {
			return err
		}
		if count > 0 && next.hash != first.hash {
			if err := counts.put(first.line, count); err != nil {
				return err
			}
			count = 0
		}
		if count == 0 {
			first = next
		}
		count++
	}
	if count > 0 {
		if err := counts.put(first.line, count); err != nil {
			return err
		}
	}
	return rows.each(false, func(r *row) error {
		count := counts.at(r.line)
		if count == 0 {
			return nil
		}
		a.count++
		return a.list.add(&row{account: r.account, line: r.line, units: int64(count)})
	})
}

func (a *accounts) each(do func(account) error) error {
	place := -1
	return a.list.each(false, func(r *row) error {
		place++
		return do(account{r.account, place, r.line, r.units})
	})
}

// inBatches passes all accounts, or those at some positions, to do. Each call gets as many as one
// request can take.
func (a *accounts) inBatches(places *lines, do func([]account) error) error {
	var batch []account
	err := a.each(func(next account) error {
		if places != nil && !places.has(next.place) {
			return nil
		}
		if batch = append(batch, next); len(batch) < accountsPerCall {
			return nil
		}
		err := do(batch)
		batch = batch[:0]
		return err
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return do(batch)
}

func (a *accounts) close() {
	a.rows.close()
	a.list.close()
}

func namesOf(batch []account) []string {
	names := make([]string, len(batch))
	for i, a := range batch {
		names[i] = a.name
	}
	return names
}

// readAccounts looks up the file's accounts. Amounts are counted in this ledger's units, so
// accounts of another ledger must not be touched. Rows of unusable accounts are bad. Because they
// are found before anything is sent, they use up no operation id: a refusal would be final for it.
func (r *run) readAccounts(ctx context.Context) error {
	refused := newKeys(r.plan.accounts.rows.seed)
	defer refused.close()
	err := r.plan.accounts.inBatches(nil, func(batch []account) error {
		ledgers, err := r.ledgersOf(ctx, namesOf(batch))
		if err != nil {
			return err
		}
		for _, a := range batch {
			ledger, exists := ledgers[a.name]
			problem := ""
			switch {
			case exists && ledger != r.Ledger:
				problem = fmt.Sprintf("account %q belongs to ledger %q, not %q", a.name, ledger, r.Ledger)
			case !exists && !r.CreateAccounts:
				r.plan.missing++
				problem = fmt.Sprintf("account %q does not exist", a.name)
			case !exists && cells.Null(a.name):
				problem = fmt.Sprintf("account %q would be opened for what looks like a missing value. "+
					"Remove the row, or open the account first (ballast account create)", a.name)
			case !exists && cells.SumLabel(a.name) && !slices.Contains(r.MovementLines, a.line):
				problem = fmt.Sprintf("account %q would be opened for what looks like a total. "+
					"If it is a customer, give --movement-line %d, which books all its rows. Otherwise, remove the row", a.name, a.line)
			case !exists:
				r.plan.accounts.opens.add(a.place)
				r.plan.summary.opens(a.name)
			}
			if problem != "" {
				r.plan.accounts.refused.add(a.place)
				r.plan.addProblem(a.line, fmt.Sprintf("%s (%s)", problem, render.Count(int(a.rows), "row", "rows")))
				if err := refused.add(a.name, 0); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil || len(r.plan.accounts.refused) == 0 {
		return err
	}
	slices.SortStableFunc(r.plan.bad, func(a, b BadRow) int { return a.Line - b.Line })
	return r.plan.accounts.rows.intersect(refused, r.plan.drop)
}

// ledgersOf returns the ledgers of accounts. It omits accounts that do not exist.
func (r *run) ledgersOf(ctx context.Context, ids []string) (map[string]string, error) {
	ledgers := make(map[string]string, len(ids))
	if len(ids) == 0 {
		return ledgers, nil
	}
	err := r.retry(ctx, func(ctx context.Context) error {
		found, logTime, err := r.store.Accounts(ctx, ids)
		r.logTime = max(r.logTime, logTime)
		for _, a := range found {
			ledgers[a.GetId()] = a.GetLedger()
			r.newest = max(r.newest, a.GetLastSequence())
		}
		return err
	})
	return ledgers, err
}

// eachRow calls do with every row to send, in the order of time.
func (r *run) eachRow(do func(*row) error) error {
	return r.plan.spool.each(r.plan.newestFirst, func(next *row) error {
		if r.plan.badLines.has(next.line) {
			return nil
		}
		if r.plan.useLegacyID.has(next.line) {
			next.id = next.legacyID
		}
		next.overrun = next.overrun || r.plan.overruns.has(next.line)
		return do(next)
	})
}

// createAccounts opens the missing accounts. Their operation ids are derived from the account's id,
// so that the next run can continue after an interruption here.
func (r *run) createAccounts(ctx context.Context) error {
	return r.plan.accounts.inBatches(&r.plan.accounts.opens, func(batch []account) error {
		ids := namesOf(batch)
		ops := make([]*ballastv1.Operation, len(ids))
		for i, id := range ids {
			ops[i] = r.opening(id)
		}
		results, _, err := r.submit(ctx, ops)
		if err != nil {
			return err
		}
		for i, result := range results {
			switch result.GetCode() {
			case ballastv1.ResultCode_RESULT_CODE_APPLIED:
				r.report.AccountsCreated++
			case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
				// Someone else opened it since we checked.
			default:
				return fmt.Errorf("account %q could not be opened: %s%s", ids[i], reason(result), r.advice(result.GetCode()))
			}
		}
		return nil
	})
}

// opening returns the operation that opens an account.
func (r *run) opening(id string) *ballastv1.Operation {
	return &ballastv1.Operation{
		Id: accountOperation(r.IDPrefix, id), Attempt: r.Attempt, IssuedAt: r.issuedAt,
		Kind: &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{
			Account: id, Ledger: r.Ledger, Floor: r.floor, DebtLimit: r.statedDebtLimit(),
		}},
	}
}

// longestPlain is the longest operation id that contains its account in plain text. Never change
// it: a continued import would make other ids.
const longestPlain = 64

// accountOperation returns the id of the operation that opens an account.
func accountOperation(prefix, id string) string {
	return shortID(prefix+opid.ImportAccount+id, opid.ImportAccount)
}

// shortID returns an operation id in plain text, or a kind and a hash if the text is too long.
func shortID(plain, kind string) string {
	if len(plain) <= longestPlain {
		return plain
	}
	sum := sha256.Sum256([]byte(plain))
	return kind + hex.EncodeToString(sum[:16])
}
