package offline

import (
	"cmp"
	"context"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
)

// History is a history that a restore or a recovery has replaced.
type History interface {
	// Replay passes the journal on, and returns the state at its end. A damaged history may pass
	// entries twice, out of order or not at all, and may return an earlier state.
	Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error)
	// Commands passes the log's commands on, as far as it still has them. It may leave out those
	// that wrote no entry after a sequence number.
	Commands(ctx context.Context, after uint64, yield func(command []byte) error) error
	// Damage describes what Replay could not read.
	Damage() oldhistory.Damage
}

// OutlineOf returns the marks of all entries of a history.
func OutlineOf(ctx context.Context, h History) (*oldhistory.Outline, error) {
	outline := &oldhistory.Outline{}
	_, err := h.Replay(ctx, entryReader{
		begin: func(at journal.Position) { *outline = oldhistory.Outline{After: at.Sequence} },
		entry: func(e *format.Entry, _ []byte) {
			if e.Sequence > outline.After {
				mark := oldhistory.Mark(e.Time, string(e.OperationID), e.Amount, e.DebitPosted, e.CreditPosted)
				outline.Marks = place(outline.Marks, e.Sequence-outline.After-1, mark)
			}
		},
	})
	return outline, err
}

// place sets an element of a list that is still zero. It lengthens the list if necessary.
func place[T comparable](list []T, at uint64, value T) []T {
	var zero T
	for uint64(len(list)) <= at {
		list = append(list, zero)
	}
	list[at] = cmp.Or(list[at], value)
	return list
}

// RestOf returns what a history has after an entry. It holds all of that in memory.
func RestOf(ctx context.Context, h History, after uint64) (*oldhistory.Rest, error) {
	var entries []*format.Entry // nil for one that cannot be read
	state, err := h.Replay(ctx, entryReader{
		begin: func(journal.Position) { entries = nil },
		entry: func(e *format.Entry, encoded []byte) {
			if e.Sequence > after {
				own, _, _ := format.DecodeEntry(slices.Clone(encoded)) // e aliases memory that is used again
				entries = place(entries, e.Sequence-after-1, &own)
			}
		},
	})
	if err != nil {
		return nil, err
	}
	if end := state.Journal().Sequence; end > after {
		entries = place(entries, end-after-1, nil)
	}
	rest := &oldhistory.Rest{Time: state.LogTime(), ClusterVersion: state.ClusterVersion(), Damage: h.Damage()}
	rest.HighestLost = state.Precautions().HighestLost()
	for i, e := range entries {
		step := oldhistory.Step{Entry: &ballastv1.Entry{Sequence: after + 1 + uint64(i)}}
		if e != nil {
			rest.Time = max(rest.Time, e.Time)
			if named, ok := state.Named(e); ok {
				step.Entry = money.EntryProto(named)
			} else {
				entries[i] = nil
			}
		}
		if topUp, ok := state.Books().TopUp([]byte(step.Entry.GetTopUp().GetId())); ok {
			step.Payment = topUp.Payment
		}
		rest.Steps = append(rest.Steps, step)
	}
	if !rest.Damage.EndUnknown { // an earlier state would have top-ups that have ended, and lack tokens
		rest.Cards, rest.Tokens = cardsOf(state.Books()), tokensOf(state)
		rest.Labels = labelsOf(state.Books(), rest.Steps)
		rest.StaffLimits = staffLimitsOf(state.Books())
	}
	return rest, h.Commands(ctx, after, operationFinder(state, entries, rest.Steps))
}

// labelsOf returns the labels of the accounts whose labels the steps change.
func labelsOf(books *ledger.State, steps []oldhistory.Step) map[string]map[string]string {
	labels := map[string]map[string]string{}
	for _, step := range steps {
		if id := step.Entry.GetCreditAccount(); step.Entry.GetLabelKeys() != nil {
			account, _ := books.Account([]byte(id)) // the entry names it
			labels[id] = account.Labels.Map()
		}
	}
	return labels
}

func staffLimitsOf(books *ledger.State) (limits []oldhistory.StaffLimit) {
	for _, l := range books.Ledgers() {
		limit := oldhistory.StaffLimit{Ledger: l.Name, Scale: uint32(l.Scale), Amount: oldhistory.NoLimit}
		if amount, _ := books.DailyLimit(l.Name); amount != format.NoDailyLimit {
			limit.Amount = amount
		}
		limits = append(limits, limit)
	}
	return limits
}

func tokensOf(state *fsm.Copy) (tokens []oldhistory.Token) {
	for _, token := range state.TokenSecrets() {
		tokens = append(tokens, oldhistory.Token{Name: token.Name, Created: token.Created, Expires: token.Expires, Replaced: token.Replaced})
	}
	return tokens
}

// operationFinder returns a function that gives steps their operations from a command. The log also
// has refused tries and retries, so an operation counts only if its content is that of the entry.
func operationFinder(state *fsm.Copy, entries []*format.Entry, steps []oldhistory.Step) func([]byte) error {
	places := map[ledger.IDKey]int{}
	for i, e := range slices.Backward(entries) { // an operation's own entry is its first
		if e != nil && format.Asked(e.Kind) {
			places[ledger.KeyOfID(e.OperationID)] = i
		}
	}
	var decoder proposal.Decoder
	return func(command []byte) error {
		p, err := decoder.Decode(command)
		if err != nil {
			return err
		}
		for _, unit := range format.Units(p.Operations) {
			var found []*format.Entry
			for i := range unit {
				if place, ok := places[ledger.KeyOfID(unit[i].Text())]; ok && steps[place].Operation == nil {
					found = append(found, entries[place])
				}
			}
			if len(found) < len(unit) {
				continue
			}
			unit = slices.Clone(unit)
			if !madeEntries(state, unit, found) {
				continue
			}
			for i := range unit {
				steps[places[ledger.KeyOfID(found[i].OperationID)]].Operation = money.OperationProto(&unit[i])
			}
		}
		return nil
	}
}

// madeEntries reports whether operations have the content of these entries, and if so sets their
// attempts. An entry that follows the state is compared by its fingerprint. One without a
// fingerprint says everything by itself.
func madeEntries(state *fsm.Copy, unit []format.Operation, entries []*format.Entry) bool {
	if slices.ContainsFunc(entries, func(e *format.Entry) bool { return e.Sequence > state.Journal().Sequence }) {
		if !ledger.HaveFingerprintsOf(unit, entries) {
			return false
		}
		for i := range unit {
			unit[i].Attempt = entries[i].Fingerprint.Attempt
		}
		return true
	}
	state.Books().SetFound(unit, entries)
	for i := range unit {
		if !unit[i].Found.Same {
			return false
		}
		unit[i].Attempt = unit[i].Found.Attempt
	}
	return true
}

// nextTopUps is how many top-ups of one account can be found after the end of a history.
const nextTopUps = 8

func cardsOf(books *ledger.State) (cards []oldhistory.Card) {
	for slot := range books.AccountCount() {
		account, _, _, _ := books.AccountNames(uint32(slot))
		policy, _, ok := books.TopUpPolicy([]byte(account))
		if !ok {
			continue
		}
		card := oldhistory.Card{Account: account, Ledger: policy.Ledger, Scale: uint32(policy.Scale)}
		if open, ok := books.TopUp([]byte(policy.Open)); ok {
			card.Charges = append(card.Charges, oldhistory.Charge{
				ID: open.ID, Payment: open.Payment, Amount: open.Amount, Open: true, Price: open.Price, Currency: open.Currency,
			})
		}
		for _, id := range books.NextTopUpIDs([]byte(account), nextTopUps) {
			card.Charges = append(card.Charges, oldhistory.Charge{
				ID: id, Payment: policy.Payment, Amount: max(policy.Amount, policy.Target), Guessed: policy.Amount == 0,
				Price: policy.Price, Currency: policy.Currency,
			})
		}
		cards = append(cards, card)
	}
	return cards
}

// entryReader is a replay.Journal that decodes the entries.
type entryReader struct {
	begin func(at journal.Position)
	entry func(e *format.Entry, encoded []byte)
}

// Begin implements replay.Journal.
func (r entryReader) Begin(of *fsm.Copy) error {
	r.begin(of.Begin())
	return nil
}

// Import implements replay.Journal.
func (r entryReader) Import(entries []byte, _ int, _ journal.Hash) error {
	for len(entries) > 0 {
		e, size, err := format.DecodeEntry(entries)
		if err != nil {
			return err
		}
		r.entry(&e, entries[:size])
		entries = entries[size:]
	}
	return nil
}
