package cells

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Meaning is what a status says about the money of its row.
type Meaning int

// Meanings.
const (
	// Paid means that the money has moved, or that the cell says nothing about it.
	Paid Meaning = iota
	// Unclear is a remark that is most likely not about the row's money.
	Unclear
	// Unknown is a status that may mean Paid or Unpaid.
	Unknown
	// Unpaid means that the money has not moved, has come back, or must not be spent.
	Unpaid
)

var (
	// A column tells the status of a row if its name has one of statusWords, and only
	// statusNameWords. So "Payment Status" does, and "Address State" does not.
	statusWords     = SetOf("status, state, result, outcome, info, zustand, buchungsstatus, zahlungsstatus, statut, état, estado, stato")
	statusNameWords = SetOf(`transaction, txn, tx, payment, charge, transfer, payout, booking, entry, settlement, card, gift, voucher,
		de, du, la, paiement`)
	paid = SetOf(`paid, succeeded, success, successful, ok, complete, completed, done, settled, cleared, posted, booked, book, captured,
		charged, billed, processed, confirmed, approved, applied, active, enabled, valid,
		bezahlt, gebucht, umsatz gebucht, abgeschlossen, erfolgreich, aktiv, payé, terminé, pagado, completado, pagato, completato`)
	unpaid = SetOf(`failed, failure, fail, error, errored, declined, denied, rejected, refused, blocked, expired, cancelled, canceled, void,
		voided, reverted, reversed, returned, removed, pending, processing, in progress, scheduled, unpaid, incomplete, uncaptured,
		authorized, authorised, on hold, pdng, rjct, requires payment method, requires action, refunded, charged back,
		disabled, deactivated, inactive, revoked, deleted,
		vorgemerkt, umsatz vorgemerkt, ausstehend, in bearbeitung, storniert, abgelehnt, abgebrochen, fehlgeschlagen, entfernt,
		erstattet, gesperrt, deaktiviert, inaktiv, en attente, annulé, refusé, échoué, remboursé,
		pendiente, cancelado, rechazado, fallido, reembolsado, in sospeso, annullato, rifiutato, rimborsato`)
	// failureWords make a longer status unpaid, as in "Failed: no funds", unless it has one of
	// laterEvents, as in "Refund failed".
	failureWords = SetOf("failed, declined, denied, rejected, cancelled, canceled, pending, refunded, disabled, deactivated")
	laterEvents  = SetOf("refund, reversal, dispute, chargeback, cancellation, payout, delivery, not")
	uncharged    = []string{"uncharged", "not charged", "no charge", "not billed", "not paid"}
	// A column with one of these names answers a question. The value is the answer that is unpaid.
	questions = map[string]WordSet{"refunded": yes, "captured": no, "charged": no, "enabled": no, "active": no}
	// A column such as "Disabled At" or "is_disabled" has a date or a yes for one of these events.
	// A subscription that was cancelled has still been paid for, so some only cause a warning.
	events = map[string]Meaning{
		"disabled": Unpaid, "deactivated": Unpaid, "deactivation": Unpaid, "revoked": Unpaid, "voided": Unpaid, "blocked": Unpaid,
		"refunded": Unpaid, "reversed": Unpaid, "failed": Unpaid, "gesperrt": Unpaid, "deaktiviert": Unpaid,
		"storniert": Unclear, "cancelled": Unclear, "canceled": Unclear, "cancellation": Unclear, "suspended": Unclear, "frozen": Unclear,
	}
	eventNameWords = SetOf("is, at, on, since, date, time, timestamp, utc, card, am")

	yes = SetOf("yes, y, true, t, 1, ja, wahr")
	no  = SetOf("no, n, false, f, 0, nein, falsch")
)

// StatusColumn returns how to understand the cells of a column with this name; nil if it has no
// statuses. If mixed is set, the column is mostly about something else.
func StatusColumn(name string) (meaning func(cell string) Meaning, mixed bool) {
	words := Words(name)
	others := slices.DeleteFunc(slices.Clone(words), statusWords.Has)
	question := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(strings.Join(words, " "), "is "), "amount "), " amount")
	event := events[eventIn(words)]
	if deletion := deletionColumn(words); deletion != nil {
		return deletion, true
	}
	switch isStatus := len(others) < len(words) && (len(others) == 0 || statusNameWords.HasAll(others)); {
	case isStatus && !slices.Contains(words, "info"):
		return statusMeaning, false
	case event != Paid:
		return func(cell string) Meaning {
			if IsDate(cell) || yes.Has(strings.ToLower(cell)) {
				return event
			}
			return answerMeaning(question, strings.ToLower(cell))
		}, true
	case isStatus, slices.Contains(words, "date"): // some banks write "Pending" in place of a date
		return unpaidIf(unpaid.Has), true
	case slices.Contains(words, "status"): // of something else, such as an order
		return func(cell string) Meaning { return min(statusMeaning(cell), Unclear) }, false
	case slices.Contains(words, "kind"), slices.Contains(words, "type"):
		return unpaidIf(saysUncharged), true
	case questions[question] != nil:
		return func(cell string) Meaning { return answerMeaning(question, strings.ToLower(cell)) }, true
	}
	return nil, false
}

func eventIn(name []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(name), eventNameWords.Has), " ")
}

func statusMeaning(cell string) Meaning {
	words := Words(norm.NFKC.String(cell))
	switch phrase := strings.Join(words, " "); {
	case cell == "", Null(cell), paid.Has(phrase):
		return Paid
	case unpaid.Has(phrase), saysUncharged(phrase),
		slices.ContainsFunc(words, failureWords.Has) && !slices.ContainsFunc(words, laterEvents.Has):
		return Unpaid
	}
	return Unknown
}

// answerMeaning also reads amounts: any in "Amount Refunded" is worth a look, unless it is 0.
func answerMeaning(question, cell string) Meaning {
	switch {
	case questions[question].Has(cell):
		return Unpaid
	case question == "refunded" && strings.ContainsAny(cell, "123456789"):
		return Unknown
	}
	return Paid
}

func unpaidIf(says func(phrase string) bool) func(string) Meaning {
	return func(cell string) Meaning {
		if says(strings.Join(Words(cell), " ")) {
			return Unpaid
		}
		return Paid
	}
}

func saysUncharged(phrase string) bool {
	return slices.ContainsFunc(uncharged, func(part string) bool { return strings.Contains(" "+phrase+" ", " "+part+" ") })
}
