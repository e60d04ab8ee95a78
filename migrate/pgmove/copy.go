package pgmove

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

const (
	perCall     = 1000 // accounts or ids
	callsAtOnce = 8
	maxListed   = 20 // problems in an error
)

// Copied says what PostgreSQL had in its last snapshot, and what a command has changed for that.
type Copied struct {
	Ledger   string `json:"ledger"`
	Balances int    `json:"balances"`
	// Total is the sum of the balances. A view with the wrong unit shows here.
	Total    string `json:"total"`
	Payments int    `json:"payments"`
	IDs      int    `json:"ids"`
	Keys     int    `json:"keys"`
	// Changed is how many balances were changed in the ledger.
	Changed  int      `json:"changed"`
	Warnings []string `json:"warnings"`
}

// copier makes a ledger equal to the views. It remembers what the ledger has, so each further pass
// sends only what has changed.
type copier struct {
	*Move
	client  *client.Client
	scale   uint32
	standby *ballastv1.Account
	wallets map[string]*wallet
	keys    map[keyCap]key
	// policies has the top-up policies that are on. It is nil until a switch has read them.
	policies map[string]policy
	// lastTerms has the newest terms of each policy, even of one that is off, as JSON.
	lastTerms map[string][]byte
	// topUps has the ledger's top-ups by the ids of their payments.
	topUps map[string]*ballastv1.Entry
	// sent has what was sent under each id.
	sent map[string]*sentID
	// paymentsSent counts the payments among those ids.
	paymentsSent int
	pass         int
	// switching is false for a copy ahead of time. That leaves refunds and disputes out, because
	// the ledger cannot undo one if PostgreSQL wins the dispute.
	switching bool

	mu       sync.Mutex
	problems []string
	refunds  []refunded
	Copied
}

// wallet is an account's balance on both sides.
type wallet struct {
	ours, theirs int64
	exists       bool // in the ledger
	readIn       int  // the last pass whose snapshot had it
}

// snapshot is what one snapshot has for the ledger, beside the balances.
type snapshot struct {
	changes []change
	keys    []key
	// uncapped has the caps that the ledger has and the view lacks.
	uncapped []keyCap
	policies []*ballastv1.Operation
}

// Copy makes the ledger equal to one snapshot of the views. PostgreSQL goes on serving.
func (m *Move) Copy(ctx context.Context, c *client.Client) (Copied, error) {
	k, err := m.newCopier(ctx, c)
	if err != nil {
		return Copied{}, err
	}
	err = k.copyWhileServing(ctx)
	return k.Copied, err
}

func (m *Move) newCopier(ctx context.Context, c *client.Client) (*copier, error) {
	ledger, err := c.Ledger(ctx, m.ledger)
	if err != nil {
		return nil, err
	}
	k := &copier{
		Move: m, client: c, scale: ledger.GetScale(), wallets: map[string]*wallet{}, keys: map[keyCap]key{}, sent: map[string]*sentID{},
		topUps: map[string]*ballastv1.Entry{}, Copied: Copied{Ledger: m.ledger, Warnings: []string{}},
	}
	if err := k.checkSettled(ctx); err != nil {
		return nil, err
	}
	if m.position == nil {
		now, err := m.readFeed(ctx, c, client.FromNow(), func(*ballastv1.Entry) error { return nil })
		if err != nil {
			return nil, err
		}
		m.position = &now
	}
	for a, err := range c.ListAccounts(ctx, client.Filter{Ledger: m.ledger}) {
		if err != nil {
			return nil, err
		}
		k.noteKey(a)
		if a.GetParent() == "" {
			k.wallets[a.GetId()] = &wallet{ours: a.GetPosted(), exists: true}
		}
	}
	if err := k.findTopUps(ctx); err != nil {
		return nil, err
	}
	return k, k.catchUp(ctx)
}

// checkSettled refuses a ledger that has money, or may get money, which a copy would erase.
func (k *copier) checkSettled(ctx context.Context) (err error) {
	if k.serving != Postgres {
		return errors.New("nothing was changed, because PostgreSQL does not serve. To let it serve: ballast postgres move back")
	}
	if k.standby, err = k.readStandby(ctx, k.client); err != nil {
		return err
	}
	last, err := k.readSwitch(ctx, k.client)
	if err != nil {
		return err
	}
	switch {
	case k.isOverruled(last):
		return errLacksSwitch
	case k.lacks(last) && k.position != nil:
		return k.errUnsettledSwitch()
	case report.IsFenced(k.standby):
		if k.lacks(last) { // the ledger was used before this move, as in a rehearsal
			k.switchedAt = last.at
		}
	case k.position == nil:
		return fmt.Errorf("nothing was changed, because ledger %s is not on standby. If PostgreSQL may overwrite all its balances: "+
			"ballast ledger standby %[1]s", k.ledger)
	default:
		return fmt.Errorf("nothing was changed, because ledger %s is not on standby. %s", k.ledger, settleFirst)
	}
	for t, err := range k.client.ListTopUps(ctx, false) {
		if err != nil {
			return err
		}
		if t.GetLedger() == k.ledger {
			return fmt.Errorf("nothing was changed, because top-ups are open, and a worker would charge their cards after the switch. "+
				"Look them up at your processor, and end each with ballast topup settle. To see them: ballast topup list --ledger %s", k.ledger)
		}
	}
	var listed int
	if err = k.conn.QueryRow(ctx, "SELECT count(*) FROM ballast_move.unbooked").Scan(&listed); err == nil && listed > 0 {
		return fmt.Errorf("nothing was changed, because ballast_move.unbooked has %s. %s", render.Count(listed, "row", "rows"), DecideUnbooked)
	}
	return err
}

const settleFirst = "It may have money that PostgreSQL lacks, so first run: ballast postgres move settle"

// catchUp follows the ledger's balances up to now. Renewals and expiries go on during a standby,
// and are overwritten. Any other movement has been acknowledged to a caller.
func (k *copier) catchUp(ctx context.Context) error {
	note := func(account string, posted int64) {
		if w := k.wallets[account]; w != nil {
			w.ours, w.exists = posted, true
		}
	}
	reached, err := k.readFeed(ctx, k.client, client.From(*k.position), func(e *ballastv1.Entry) error {
		if reconcile.Moved(e) != 0 && !standby.IsCopy(e) && !standby.IsAutomatic(e) {
			return fmt.Errorf("entry %d has moved money in ledger %s. %s", e.GetSequence(), k.ledger, settleFirst)
		}
		note(e.GetDebitAccount(), e.GetDebitPosted())
		note(e.GetCreditAccount(), e.GetCreditPosted())
		return nil
	})
	if err == nil {
		k.position = &reached
	}
	return err
}

// copyWhileServing ends its snapshot before it sends, so that a long copy holds up no vacuum.
func (k *copier) copyWhileServing(ctx context.Context) error {
	if err := k.begin(ctx, "REPEATABLE READ"); err != nil {
		return err
	}
	s, err := k.read(ctx)
	if err == nil {
		err = k.commit(ctx)
	}
	if err == nil {
		err = k.send(ctx, s)
	}
	if err != nil {
		return err
	}
	return k.saveState(ctx)
}

// read reads all views in the open transaction.
func (k *copier) read(ctx context.Context) (s snapshot, err error) {
	if err = k.readBalances(ctx); err == nil {
		s.changes, err = k.readChanges(ctx)
	}
	if err == nil {
		s.keys, s.uncapped, err = k.readKeys(ctx)
	}
	if err == nil && k.policies != nil {
		s.policies, err = k.readPolicies(ctx)
	}
	return s, err
}

// eachRow passes on the cells of a query whose columns are all text. A null cell is nil.
func (k *copier) eachRow(ctx context.Context, view, columns string, take func(cells [][]byte) error) error {
	rows, _ := k.conn.Query(ctx, "SELECT "+columns) // rows has the error
	defer rows.Close()
	for rows.Next() {
		if err := take(rows.RawValues()); err != nil {
			return fmt.Errorf("ballast_move.%s, in the row of %q: %w", view, rows.RawValues()[0], err)
		}
	}
	if err := rows.Err(); err != nil {
		return fmt.Errorf("cannot read ballast_move.%s: %w", view, err)
	}
	return nil
}

func (k *copier) parse(column string, cell []byte) (int64, error) {
	units, err := amount.Parse(string(cell), k.scale)
	if err != nil {
		return 0, fmt.Errorf("%s is %q, expected a number with at most %d decimals. Let the view use coalesce or round", column, cell, k.scale)
	}
	return units, nil
}

func (k *copier) readBalances(ctx context.Context) error {
	k.pass++
	k.Balances = 0
	var total, one big.Int
	err := k.eachRow(ctx, "balances", "account::text, balance::text FROM ballast_move.balances", func(cells [][]byte) (err error) {
		w := k.wallets[string(cells[0])]
		if w == nil {
			w = &wallet{}
			k.wallets[string(cells[0])] = w
		}
		if w.readIn == k.pass {
			return errors.New("this account has several rows, expected one")
		}
		w.readIn = k.pass
		w.theirs, err = k.parse("balance", cells[1])
		total.Add(&total, one.SetInt64(w.theirs))
		k.Balances++
		return err
	})
	if err == nil && k.Balances == 0 {
		return errors.New("ballast_move.balances has no rows, so nothing was changed. Check the view, and the role that reads it")
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(k.scale)), nil)
	k.Total = new(big.Rat).SetFrac(&total, unit).FloatString(int(k.scale))
	return err
}

// differing returns the accounts that the ledger lacks, or has with another balance. An account
// that the snapshot lacks has 0.
func (k *copier) differing() (accounts []string) {
	for id, w := range k.wallets {
		if w.readIn != k.pass {
			w.theirs = 0
		}
		if w.ours != w.theirs || !w.exists && w.readIn == k.pass {
			accounts = append(accounts, id)
		}
	}
	slices.Sort(accounts)
	return accounts
}

// send brings a snapshot to the ledger. It has succeeded only when the feed shows equal balances.
func (k *copier) send(ctx context.Context, s snapshot) error {
	const rounds = 4 // a refund, a renewal or an expiry may change an account during a round
	for round, accounts := 0, k.differing(); round == 0 || len(accounts) > 0; round, accounts = round+1, k.differing() {
		if round == rounds {
			return fmt.Errorf("account %q keeps changing in the ledger. Run the command again", accounts[0])
		}
		k.Changed += len(accounts)
		err := inCalls(ctx, accounts, k.sendBalances)
		if err == nil && round == 0 {
			err = errors.Join(inCalls(ctx, s.changes, k.sendChanges), k.sendRefunds(ctx), k.removeCaps(ctx, s.uncapped),
				k.sendKeys(ctx, s.keys), inCalls(ctx, s.policies, k.sendPolicies))
		}
		if err == nil {
			err = k.refusals()
		}
		if err == nil {
			err = k.catchUp(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func inCalls[T any](ctx context.Context, items []T, call func(context.Context, []T) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(callsAtOnce)
	for some := range slices.Chunk(items, perCall) {
		group.Go(func() error { return call(ctx, some) })
	}
	return group.Wait()
}

func (k *copier) sendBalances(ctx context.Context, accounts []string) error {
	answer, err := k.client.Accounts(ctx, accounts)
	if err != nil {
		return fmt.Errorf("cannot read the accounts from %q to %q: %w", accounts[0], accounts[len(accounts)-1], err)
	}
	found := map[string]*ballastv1.Account{}
	for _, a := range answer.GetAccounts() {
		found[a.GetId()] = a
	}
	var ops []*ballastv1.Operation
	for _, id := range accounts {
		ours := found[id]
		if ours != nil && (ours.GetLedger() != k.ledger || ours.GetParent() != "") {
			k.refuse("account %q is in another ledger, or has a parent", id)
			continue
		}
		b := standby.Balance{Ledger: k.ledger, Account: id, Ours: ours, Units: k.wallets[id].theirs}
		if b.Units < ours.GetPosted() { // jobs that began before a way back may still have their holds
			b.Reserved = ours.GetHeld() + ours.GetRestricted()
		}
		var limitAfter client.OpOption
		if b.RaisesDebtLimit() {
			if limitAfter = client.WithNoDebtLimit(); ours.GetOwnDebtLimit() {
				limitAfter = client.WithDebtLimit(ours.GetDebtLimit())
			}
		}
		ops = append(ops, b.Operations(limitAfter)...)
	}
	return k.submit(ctx, ops, ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH)
}

// submit notes each refusal, except for those with a harmless code.
func (k *copier) submit(ctx context.Context, ops []*ballastv1.Operation, harmless ...ballastv1.ResultCode) error {
	if len(ops) == 0 {
		return nil
	}
	results, err := k.client.Submit(ctx, ops...)
	for i, r := range results {
		if code := r.GetCode(); !opinfo.Applied(r) && code != ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED && !slices.Contains(harmless, code) {
			k.refuse("account %q: %s", opinfo.IDOf(ops[i], opinfo.Account), opinfo.CodeInWords(code))
		}
	}
	return err
}

func (k *copier) refuse(format string, args ...any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.problems = append(k.problems, fmt.Sprintf(format, args...))
}

func (k *copier) warn(format string, args ...any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.Warnings = append(k.Warnings, fmt.Sprintf(format, args...))
}

func (k *copier) refusals() error {
	if len(k.problems) == 0 {
		return nil
	}
	slices.Sort(k.problems)
	return fmt.Errorf("the ledger has refused %s, and PostgreSQL still serves. Remove the cause, and run the command again:\n  %s",
		render.Count(len(k.problems), "row", "rows"), strings.Join(k.problems[:min(len(k.problems), maxListed)], "\n  "))
}
