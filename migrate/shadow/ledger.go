package shadow

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const accountsPerCall = 1000

var asCopy = client.WithReference(limits.StandbyReference)

// The shadow's own cluster keeps this much history. Entries stay for at least the window of ids, so
// that is short too.
const (
	historyBytes = 4 << 30
	idWindow     = time.Hour
)

// LimitHistory keeps the disk of the shadow's own cluster from growing without end. It leaves a
// limit that an operator has set.
func LimitHistory(ctx context.Context, c *client.Client) error {
	settings, err := c.Operator().Settings(ctx)
	if err != nil || settings.GetJournalRetentionBytes() != 0 {
		return err
	}
	limited := &ballastv1.Settings{JournalRetentionBytes: new(uint64(historyBytes)), IdWindow: durationpb.New(idWindow)}
	_, err = c.Operator().SetSettings(ctx, limited)
	return err
}

// openLedger makes the shadow's ledger, and puts it on standby, so that it opens no top-up and
// sends no alert. It refuses a cluster that has any other ledger.
func (s *shadow) openLedger(ctx context.Context) error {
	ledgers, err := s.client.Ledgers(ctx)
	if err != nil {
		return err
	}
	name := s.state.Ledger
	for _, l := range ledgers {
		if l.GetName() != name {
			return fatalf("the cluster has the ledger %s, so it may be in use, and nothing was changed. "+
				"The shadow needs an empty cluster that you will throw away", l.GetName())
		}
	}
	switch {
	case s.state.Batches > 0 && len(ledgers) == 0:
		return fatalf("the cluster lacks the shadow's ledger %s. Give the same cluster as before, or remove %s to start afresh", name, s.Dir)
	case s.state.Batches > 0:
		return nil
	}
	standby := limits.StandbyAccount(name)
	ops := client.Group(
		client.NewCreateLedger(name, "units", s.Scale, client.ID(name+"/ledger")),
		// A debt can be copied only within a stated limit. This one stops no balance of a source.
		client.NewSetLedgerLimits(name, client.WithDebtLimit(2*maxUnits), client.ID(name+"/debts")),
		client.NewCreateAccount(standby, name, client.Limits{}, asCopy, client.ID(name+"/standby")),
		client.NewSetFrozen(standby, client.DebitsFrozen, client.ID(name+"/freeze")),
	)
	results, err := s.client.Submit(ctx, ops...)
	for i, result := range results {
		if !opinfo.Applied(result) && result.GetCode() != ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED {
			return fatalError{client.AsRefusal(ops[i], result)}
		}
	}
	return err
}

// prepare reads the accounts of a batch.
func (s *shadow) prepare(ctx context.Context, b batch) (*work, error) {
	w := &work{batch: b, Accounts: map[string]account{}, Began: now()}
	var names []string
	for _, r := range b.Records {
		if _, listed := w.Accounts[r.Account]; !listed && r.Problem == "" {
			w.Accounts[r.Account] = account{Stale: s.state.LeftOut[r.Account] || s.state.Copying && !s.copied[r.Account]}
			names = append(names, r.Account)
		}
	}
	for some := range slices.Chunk(names, accountsPerCall) {
		answer, err := s.client.Accounts(ctx, some)
		if err != nil {
			return nil, err
		}
		for _, a := range answer.GetAccounts() {
			w.Accounts[a.GetId()] = account{
				Balance: a.GetPosted(), Version: a.GetVersion(), Lowest: a.GetFloor() - a.GetDebtLimit(), Stale: w.Accounts[a.GetId()].Stale,
			}
		}
	}
	return w, nil
}

// ownID returns the id for a place in the current batch.
func (s *shadow) ownID(place string) string {
	return fmt.Sprintf("%s/%d/%s", s.state.Ledger, s.state.Batches, place)
}

// idOf returns the id with which a record takes effect. It has a prefix, so it uses up no real id.
// The prefix changes at a gap, because a source that has lost a change rightly takes its id again.
func (s *shadow) idOf(r *record) string {
	id := fmt.Sprintf("shadow-%d:%s", s.state.Generation, r.ID)
	if len(id) > maxID {
		return fmt.Sprintf("shadow-%x", sha256.Sum256([]byte(id)))
	}
	return id
}

// wasUsedBefore reports whether a record's id took effect before an entry.
func (s *shadow) wasUsedBefore(ctx context.Context, r *record, sequence uint64) (bool, error) {
	if r.ID == "" {
		return false, nil
	}
	known, err := s.client.Operation(ctx, s.idOf(r))
	return opinfo.Applied(known.GetResult()) && known.GetResult().GetSequence() < sequence, err
}

// operation returns the operation of a record.
//
// The reference makes a second record with the same id a conflict, which a repeated batch is not.
// A record that has moved nothing leaves its id free, because a caller may try that id again.
func (s *shadow) operation(r *record, place string) *ballastv1.Operation {
	id := s.idOf(r)
	if r.ID == "" || r.Amount == 0 || r.isRefused() {
		id = s.ownID(place)
	}
	options := []client.OpOption{client.ID(id), client.WithReference(s.ownID(place))}
	switch {
	case r.Operation == charge, r.Amount == 0: // only a charge may be 0
		return client.NewCharge(r.Account, r.Amount, options...)
	case r.Operation == credit:
		return client.NewCredit(r.Account, r.Amount, options...)
	}
	return client.NewDebit(r.Account, r.Amount, options...)
}

// copyOperation corrects a balance as the mover does. No cap or floor may refuse that.
func (s *shadow) copyOperation(account string, missing int64, place string) *ballastv1.Operation {
	options := []client.OpOption{client.ID(s.ownID(place)), asCopy, client.AsOpeningBalance()}
	if missing > 0 {
		return client.NewCredit(account, missing, options...)
	}
	return client.NewDebit(account, -missing, append(options, client.WithOverrun())...)
}

func (r *record) signedAmount() int64 {
	if r.Operation == credit {
		return r.Amount
	}
	return -r.Amount
}

// movement returns by how much an operation has changed its account's balance.
func movement(op *ballastv1.Operation, result *ballastv1.Result) int64 {
	switch {
	case !opinfo.Applied(result):
		return 0
	case op.GetCharge() != nil:
		return -result.GetAmount()
	}
	return op.GetCredit().GetAmount() - op.GetDebit().GetAmount()
}
