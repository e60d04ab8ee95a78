package ledger

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ballastdb/ballast/fsm/format"
)

// Status is something that a Filter can ask of an account. The numbers are those of
// ballast.v1.AccountStatus.
type Status uint8

// Statuses.
const (
	StatusFrozen    Status = 1
	StatusInDebt    Status = 2
	StatusClosed    Status = 3
	StatusOpen      Status = 4
	StatusSuspended Status = 5
)

// Filter selects accounts for lists, exports and reports: see ballast.v1.AccountFilter. The zero
// value selects all.
type Filter struct {
	Prefix string
	Labels format.Labels
	// Search is a part of a label's value, as FoldCase returns it.
	Search []byte
	// HasWords is the wider search, or nil. Its Unicode tables are no part of the state machine.
	HasWords func(id []byte, labels format.Labels) bool
	// Without has the labels that an account must not have, as KEY or KEY=VALUE.
	Without       []string
	Status        Status
	NoParent      bool
	ExpiresBefore int64
	NoRenewals    bool
	// Below counts only if HasBelow is set.
	HasBelow bool
	Below    int64
}

// ReadsLabels reports whether Selects needs the account's labels.
func (f *Filter) ReadsLabels() bool { return f.needsLabel() || len(f.Without) > 0 || f.HasWords != nil }

// needsLabel reports whether an account without labels fails.
func (f *Filter) needsLabel() bool { return len(f.Labels) > 0 || len(f.Search) > 0 }

// readsRecord reports whether Selects needs the account's balances or flags.
func (f *Filter) readsRecord() bool {
	return f.Status != 0 || f.NoParent || f.ExpiresBefore != 0 || f.HasBelow
}

// Selects reports whether an account passes a filter. It sets the account's Expiring.
func (s *State) Selects(f *Filter, a *Account) bool {
	a.Expiring = s.expiring(f, a.Slot)
	return f.Selects(a)
}

// Selects reports whether an account passes the filter. The account's Expiring must be set.
func (f *Filter) Selects(a *Account) bool {
	return strings.HasPrefix(a.ID, f.Prefix) && f.selectsLabels(a.Labels) && f.selectsWords(a) && f.selectsRecord(a)
}

func (f *Filter) selectsWords(a *Account) bool {
	return f.HasWords == nil || f.HasWords([]byte(a.ID), a.Labels)
}

func (f *Filter) selectsLabels(labels format.Labels) bool {
	if !labels.Includes(f.Labels) {
		return false
	}
	for _, label := range f.Without {
		key, excluded, _ := strings.Cut(label, "=")
		if value, has := labels.Get([]byte(key)); has && (excluded == "" || string(value) == excluded) {
			return false
		}
	}
	if len(f.Search) == 0 {
		return true
	}
	var room [256]byte
	for _, value := range labels.All() {
		if bytes.Contains(FoldCase(room[:0], value), f.Search) {
			return true
		}
	}
	return false
}

func (f *Filter) selectsRecord(a *Account) bool {
	has := [...]bool{
		true, StatusFrozen: a.Frozen, StatusInDebt: a.Debt() > 0, StatusClosed: a.Closed, StatusOpen: !a.Closed, StatusSuspended: a.Suspended,
	}
	switch {
	case a.System:
		return !f.readsRecord()
	case f.HasBelow && (a.Closed || a.Parent != "" || a.Available >= f.Below):
		return false
	case f.ExpiresBefore != 0 && a.Expiring.Amount == 0, f.NoParent && a.Parent != "":
		return false
	}
	return has[f.Status]
}

// FoldCase appends a text in a form in which its letter case does not matter.
func FoldCase(dst, text []byte) []byte {
	for len(text) > 0 {
		if c := text[0]; c < utf8.RuneSelf {
			dst = append(dst, c+('a'-'A')*bit(c >= 'A' && c <= 'Z'))
			text = text[1:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		dst = utf8.AppendRune(dst, unicode.ToLower(unicode.ToUpper(r)))
		text = text[size:]
	}
	return dst
}
