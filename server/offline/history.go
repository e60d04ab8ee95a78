package offline

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/server/money"
)

// History is a history that a restore or a recovery has replaced.
type History interface {
	// Replay passes the whole journal on, and returns the state at its end.
	Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error)
	// Commands passes the log's commands on, as far as it still has them. It may leave out those
	// that wrote no entry after a sequence number.
	Commands(ctx context.Context, after uint64, yield func(command []byte) error) error
}

// OutlineOf returns the marks of all entries of a history.
func OutlineOf(ctx context.Context, h History) (*oldhistory.Outline, error) {
	outline := &oldhistory.Outline{}
	_, err := h.Replay(ctx, entryReader{
		begin: func(at journal.Position) { *outline = oldhistory.Outline{After: at.Sequence} },
		entry: func(e *format.Entry, _ []byte) {
			outline.Marks = append(outline.Marks, oldhistory.Mark(e.Time, string(e.OperationID), e.Amount, e.DebitPosted, e.CreditPosted))
		},
	})
	return outline, err
}

// RestOf returns what a history has after an entry. It holds all of that in memory.
func RestOf(ctx context.Context, h History, after uint64) (*oldhistory.Rest, error) {
	var entries []*format.Entry
	state, err := h.Replay(ctx, entryReader{
		begin: func(journal.Position) { entries = nil },
		entry: func(e *format.Entry, encoded []byte) {
			if e.Sequence > after {
				own, _, _ := format.DecodeEntry(slices.Clone(encoded)) // e aliases memory that is used again
				entries = append(entries, &own)
			}
		},
	})
	if err != nil {
		return nil, err
	}
	rest := &oldhistory.Rest{Time: state.LogTime(), Cards: cardsOf(state.Books())}
	for _, e := range entries {
		rest.Steps = append(rest.Steps, oldhistory.Step{Entry: money.EntryProto(state.Named(e))})
	}
	for _, token := range state.TokenSecrets() {
		rest.Tokens = append(rest.Tokens, oldhistory.Token{
			Name: token.Name, Created: token.Created, Expires: token.Expires, Replaced: token.Replaced,
		})
	}
	return rest, h.Commands(ctx, after, operationFinder(state.Books(), entries, rest.Steps))
}

// operationFinder returns a function that gives steps their operations from a command. The log also
// has refused tries and retries, so an operation counts only if its content is that of the entry.
func operationFinder(books *ledger.State, entries []*format.Entry, steps []oldhistory.Step) func([]byte) error {
	places := map[ledger.IDKey]int{}
	for i, e := range slices.Backward(entries) { // an operation's own entry is its first
		if format.Asked(e.Kind) {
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
			books.SetFound(unit, found)
			if slices.ContainsFunc(unit, func(op format.Operation) bool { return !op.Found.Same }) {
				continue
			}
			for i := range unit {
				unit[i].Attempt = unit[i].Found.Attempt
				steps[found[i].Sequence-entries[0].Sequence].Operation = money.OperationProto(&unit[i])
			}
		}
		return nil
	}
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
			card.Charges = append(card.Charges, oldhistory.Charge{ID: open.ID, Payment: open.Payment, Amount: open.Amount, Open: true})
		}
		for _, id := range books.NextTopUpIDs([]byte(account), nextTopUps) {
			card.Charges = append(card.Charges, oldhistory.Charge{
				ID: id, Payment: policy.Payment, Amount: max(policy.Amount, policy.Target), Guessed: policy.Amount == 0,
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
