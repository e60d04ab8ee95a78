package sim

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/laws"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/workers"
)

// checkBooks checks the promises that span the whole story. The cluster must be whole.
func (w *world) checkBooks() {
	if w.shape.Cards {
		w.checkCards()
	}
	w.checkEntries()
	w.checkPayments()
	w.checkWebhooks()
	w.observer.checkDigests()
	w.checkLaws()
}

func (w *world) statement(account string) (entries []*ballastv1.Entry) {
	w.await("a statement cannot be read", commandLimit, func(ctx context.Context) error {
		entries = nil
		for entry, err := range w.client.Statement(ctx, account, 0) {
			if err != nil {
				return err
			}
			entries = append(entries, entry)
		}
		return nil
	})
	return entries
}

// booked returns the sequence numbers of the observer's payments, by id.
func (w *world) booked() map[string]uint64 {
	numbers := map[string]uint64{}
	for _, e := range w.statement(till) {
		if first, twice := numbers[e.GetOperationId()]; twice {
			w.abort("a payment is booked twice", "%s, as the entries %d and %d", e.GetOperationId(), first, e.GetSequence())
		}
		numbers[e.GetOperationId()] = e.GetSequence()
	}
	return numbers
}

func (w *world) checkPayments() {
	payments := w.observer.paidSince(time.Time{})
	w.judged("payments checked", len(payments))
	booked := w.booked()
	for _, p := range payments {
		if booked[p.id] != p.sequence {
			w.abort("an acknowledged payment is lost", "%s acknowledged %s as entry %d at %v", p.by, p.id, p.sequence, p.asked.Sub(w.began))
		}
	}
}

// checkCards checks that no card was charged twice, and that the customer got all that the card has
// paid, even across a disaster.
func (w *world) checkCards() {
	w.awaitCards()
	w.services.closed.Store(true)
	w.await("a card and the books differ", repairLimit, func(context.Context) error {
		var credited int64
		for _, e := range w.statement(customer) {
			if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED || strings.HasPrefix(e.GetOperationId(), "restored-") {
				price, _ := activity.SoldFor(e)
				credited += cmp.Or(price, e.GetAmount())
			}
		}
		charged, twice := w.services.cards.Settle()
		if twice > 0 {
			w.abort("a card is charged twice", "for %d top-ups", twice)
		}
		if credited != charged[customer] {
			return fmt.Errorf("the card has paid %d, and the books have %d", charged[customer], credited)
		}
		return nil
	})
}

// awaitCards lets the customer spend until the card has been both charged and declined.
func (w *world) awaitCards() {
	w.await("the card is not both charged and declined", 5*repairLimit, func(context.Context) error {
		seen := map[topup.Status]int{}
		for _, outcome := range w.services.cards.Made() {
			seen[outcome.Status]++
		}
		if seen[topup.Succeeded] == 0 || seen[topup.Declined] == 0 {
			return fmt.Errorf("the outcomes are %v", seen)
		}
		w.count("cards charged", seen[topup.Succeeded])
		if w.sellsCredit() {
			w.count("prices charged", seen[topup.Succeeded])
		}
		w.count("cards declined", seen[topup.Declined])
		return nil
	})
}

func (w *world) checkWebhooks() {
	entries := append(w.statement(till), w.statement(customer)...)
	w.await("a webhook does not arrive", repairLimit, func(context.Context) error {
		for _, e := range entries {
			if _, arrived := w.services.received.Load(delivery{workers.EventID(e), e.GetSequence()}); !arrived {
				return fmt.Errorf("entry %d is missing", e.GetSequence())
			}
		}
		return nil
	})
	w.judged("webhooks received", len(entries))
}

// checkLaws has a member's journal judged by the laws of credit, one log time after the other.
func (w *world) checkLaws() {
	var judge laws.Judge
	entries := w.journal(w.members()[0])
	w.judged("entries judged by the laws", len(entries))
	for i := range entries {
		if e := &entries[i]; e.Kind == format.EntryTopUpLeased && e.TopUp.LookupOnly {
			w.count("leases that only look up", 1)
		}
	}
	for len(entries) > 0 {
		n := 1
		for n < len(entries) && entries[n].Time == entries[0].Time {
			n++
		}
		for _, v := range judge.Observe(&laws.Step{Time: entries[0].Time, Entries: entries[:n]}) {
			w.abort("a law of credit is broken", "at entry %d: %v", entries[0].Sequence, v)
		}
		entries = entries[n:]
	}
}

// journal stops a member and reads its journal's files. The feed would leave out details that the
// laws need.
func (w *world) journal(h *host) (entries []format.Entry) {
	h.retire()
	dir := h.offline().Config.DataDir
	machine := must(fsm.Open(fsm.Config{Dir: dir, Fatal: func(err error) { panic(err) }}))
	defer machine.Close()
	files := machine.KeepJournal()
	defer files.Close()
	for uint64(len(entries)) < machine.JournalEnd().Sequence {
		data, err := files.Read(uint64(len(entries)), 1<<20)
		if err != nil {
			w.abort("a journal is not whole", "%s, after entry %d: %v", dir, len(entries), err)
		}
		for len(data) > 0 {
			entry, size, err := format.DecodeEntry(data)
			if err != nil || entry.Sequence != uint64(len(entries))+1 {
				w.abort("a journal is not whole", "%s, after entry %d: %v", dir, len(entries), err)
			}
			entries = append(entries, entry)
			data = data[size:]
		}
	}
	return entries
}
