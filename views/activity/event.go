package activity

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/csvtext"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// refused is the kind of a refusal, which has no entry.
const refused = "refused"

// Event is an entry or a refusal, in JSON.
type Event struct {
	// Time is the instant from which it counts. LogTime is set if its entry was written later.
	Time    string `json:"time"`
	LogTime string `json:"log_time,omitempty"`
	// EventTime is the caller's time of an entry, if that differs from Time.
	EventTime string `json:"event_time,omitempty"`
	// What is the kind of the entry, or "refused".
	What     string `json:"what"`
	Sequence uint64 `json:"sequence,omitempty"`
	// Amount is signed. It is what the entry added to the account, what an open hold still holds,
	// or what a refused operation asked for.
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`
	// Balance is the balance after an entry; an account with a parent has none. Available is what
	// was available at a refusal, and Reason its reason.
	Balance        string `json:"balance,omitempty"`
	BalanceUnits   string `json:"balance_units,omitempty"`
	Available      string `json:"available,omitempty"`
	AvailableUnits string `json:"available_units,omitempty"`
	Reason         string `json:"reason,omitempty"`
	Reference      string `json:"reference,omitempty"`
	Operation      string `json:"operation,omitempty"`
	// Code is the caller's code of an entry, and CodeName its name.
	Code     uint32 `json:"code,omitempty"`
	CodeName string `json:"code_name,omitempty"`
	Inherited
	Shortfall
	// Caller is who made the entry. A refusal has none.
	Caller string `json:"caller,omitempty"`
	// RefusedBy is the level above this account that refused. Cap names the cap, for people.
	RefusedBy string `json:"refused_by,omitempty"`
	Cap       string `json:"cap,omitempty"`
	// TwiceOf is an entry with the same reference and amount some minutes earlier, so this is
	// likely a duplicate. UndoneBy is the entry after which all of it was given back.
	TwiceOf  uint64 `json:"twice_of,omitempty"`
	UndoneBy uint64 `json:"undone_by,omitempty"`
	// Refunded is the sum of its reversals, and RefundedBy lists them, oldest first.
	Refunded      string   `json:"refunded,omitempty"`
	RefundedUnits string   `json:"refunded_units,omitempty"`
	RefundedBy    []uint64 `json:"refunded_by,omitempty"`
	// Spender is the account below this one that spent the amount.
	Spender string `json:"spender,omitempty"`
	// Grant is the grant that the entry is about. Parts are those that paid, or got money back.
	Grant string `json:"grant,omitempty"`
	Parts []Part `json:"parts,omitempty"`
	// Next is the command for the next step.
	Next string `json:"next"`

	// Either Entry or Refusal is set.
	Refusal *ballastv1.Refusal `json:"-"`
	Entry   *ballastv1.Entry   `json:"-"`
	// Other is the account at the other end of a transfer.
	Other string `json:"-"`
	// Room means that Available is how much a ceiling or a bound still allows.
	Room bool `json:"-"`
	// At is Time in Unix nanoseconds.
	At       int64 `json:"-"`
	units    int64
	refunded int64
	words    string
}

// Refused reports whether the operation was refused.
func (e *Event) Refused() bool { return e.What == refused }

// HasAmount reports whether there is an amount to show.
func (e *Event) HasAmount() bool { return strings.Trim(e.Amount, "0.") != "" || BeginsCharge(e.Entry) }

// Words returns what happened, for people. Other completes it, as in "transfer to bob".
func (e *Event) Words() string { return e.words }

func ofEntry(e *ballastv1.Entry, account *ballastv1.Account) *Event {
	side, shown, scale := SideOf(e, account.GetId()), ShownUnits(e, account.GetId()), account.GetScale()
	event := &Event{
		What: opinfo.KindName(e.GetKind()), Sequence: e.GetSequence(), Amount: amount.Format(shown, scale), AmountUnits: digits(shown),
		Reference: e.GetReference(), Operation: e.GetOperationId(), Grant: e.GetGrant().GetId(), Parts: PartsOf(e),
		Next: nextStep(e, account), At: EffectiveTime(e), units: side.Units, words: KindInWords(e),
		Entry: e, Code: e.GetCode(), CodeName: e.GetCodeName(), Inherited: InheritedBy(e), Shortfall: ShortfallOf(e), Caller: e.GetCaller(),
	}
	if account.GetSystem() { // its late entries lie between others, so only log times are in order
		event.At = e.GetLogTime()
	}
	if event.Time = timeText(event.At); event.At != e.GetLogTime() {
		event.LogTime = timeText(e.GetLogTime())
	}
	if at := e.GetEventTime(); at != 0 && at != event.At {
		event.EventTime = timeText(at)
	}
	if account.GetParent() == "" {
		event.Balance, event.BalanceUnits = amount.Format(side.Posted, scale), digits(side.Posted)
	}
	if spender := Spender(e); spender != account.GetId() && (account.GetParent() != "" || e.GetPayer() == account.GetId()) {
		event.Spender = spender
	}
	if released := e.GetHold().GetReleased(); released != 0 && side.Units == 0 {
		event.words += ", " + amount.Format(released, scale) + " released" // which may expire at once
	}
	switch {
	case side.Units == 0 || IsSystem(e.GetDebitAccount()) || IsSystem(e.GetCreditAccount()):
	case side.Units < 0:
		event.words, event.Other = event.words+" to", side.Other
	default:
		event.words, event.Other = event.words+" from", side.Other
	}
	return event
}

// nextStep returns the command that a reader of an entry most likely needs.
func nextStep(e *ballastv1.Entry, account *ballastv1.Account) string {
	switch hold := e.GetHold(); {
	case reversible(e):
		return reverse(e.GetSequence(), account.GetLedger())
	case hold != nil && !hold.GetEnded():
		return "ballast hold void " + ShellWord(hold.GetId())
	case e.GetTopUp() != nil:
		return "ballast topup get " + ShellWord(e.GetTopUp().GetId())
	case e.GetHeldBack() != nil:
		return "ballast topup policy " + ShellWord(AccountOf(e))
	case e.GetGrant() != nil || e.GetAllowance() != nil:
		return "ballast grant list " + ShellWord(AccountOf(e))
	}
	return showAccount(account)
}

func showAccount(account *ballastv1.Account) string {
	return "ballast account get " + ShellWord(account.GetId())
}

func digits(units int64) string { return strconv.FormatInt(units, 10) }

func ofRefusal(r *ballastv1.Refusal, scale uint32, names client.Codes) *Event {
	result := r.GetResult()
	event := &Event{
		Time: timeText(r.GetTime()), What: refused, Refusal: r,
		Reason: AskedInWords(r) + ": " + opinfo.CodeInWords(result.GetCode()),
		Amount: amount.Format(result.GetAsked(), scale), AmountUnits: strconv.FormatInt(result.GetAsked(), 10), Operation: r.GetOperationId(),
		Reference: r.GetReference(), Next: "ballast balance " + ShellWord(result.GetAccount()), At: r.GetTime(),
	}
	if row := opinfo.OfCode(result.GetCode()); row.ComparesAmounts() {
		event.Available, event.AvailableUnits = amount.Format(result.GetAvailable(), scale), strconv.FormatInt(result.GetAvailable(), 10)
		event.Room = row.Room
	}
	if c := result.GetCap(); c != nil {
		event.Cap = CapOfRefusal(c, scale, names)
	}
	if r.GetSpender() != "" {
		event.RefusedBy = result.GetAccount()
	}
	if event.Operation != "" {
		event.Next = "ballast operation get " + ShellWord(event.Operation)
	}
	return event
}

// AccountOfRefusal returns the account in whose activity a refusal is.
func AccountOfRefusal(r *ballastv1.Refusal) string {
	return cmp.Or(r.GetSpender(), r.GetResult().GetAccount())
}

// ShellWord quotes a text for a shell, if necessary. The word means the same in a CSV file: where
// the guard against formulas would add an apostrophe, the word has a substitution that is empty.
func ShellWord(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:/@%+,="
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + csvtext.Interrupt(strings.ReplaceAll(text, "'", `'\''`), "'$()'") + "'"
}

// timeText always has nine decimal places, so that the texts sort like the times.
func timeText(nanoseconds int64) string {
	return time.Unix(0, nanoseconds).UTC().Format("2006-01-02T15:04:05.000000000Z")
}
