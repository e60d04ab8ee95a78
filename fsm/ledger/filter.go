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
	StatusFrozen Status = 1
	StatusInDebt Status = 2
	StatusClosed Status = 3
)

// Filter selects accounts for lists, exports and reports: see ballast.v1.AccountFilter. The zero
// value selects all.
type Filter struct {
	Prefix string
	Labels format.Labels
	// Search is a part of a label's value, as FoldCase returns it.
	Search        []byte
	Status        Status
	ExpiresBefore int64
	// Below counts only if HasBelow is set.
	HasBelow bool
	Below    int64
}

// ReadsLabels reports whether Selects needs the account's labels.
func (f *Filter) ReadsLabels() bool { return len(f.Labels) > 0 || len(f.Search) > 0 }

// readsRecord reports whether Selects needs the account's balances or flags.
func (f *Filter) readsRecord() bool { return f.Status != 0 || f.ExpiresBefore != 0 || f.HasBelow }

// Selects reports whether an account passes the filter.
func (f *Filter) Selects(a *Account) bool {
	return strings.HasPrefix(a.ID, f.Prefix) && f.selectsLabels(a.Labels) && f.selectsRecord(a)
}

func (f *Filter) selectsLabels(labels format.Labels) bool {
	if !labels.Includes(f.Labels) {
		return false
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
	has := [...]bool{true, StatusFrozen: a.Frozen, StatusInDebt: a.Posted < 0, StatusClosed: a.Closed}
	switch {
	case a.System:
		return !f.readsRecord()
	case f.HasBelow && (a.Closed || a.Parent != "" || a.Available >= f.Below):
		return false
	case f.ExpiresBefore != 0 && (a.NextExpiry == 0 || a.NextExpiry >= f.ExpiresBefore):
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
