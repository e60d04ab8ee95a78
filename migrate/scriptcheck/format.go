package scriptcheck

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// table writes the lines of a declaration.
type table struct {
	strings.Builder
}

func (t *table) line(name, value, help string) {
	fmt.Fprintf(t, "%-34s # %s\n", name+" = "+value, help)
}

const questionMark = `"?"`

func (t *table) expression(name string, e scripts.Expression, required bool, help string) {
	switch {
	case len(e) == 1 && e[0].Kind == scripts.Constant && numbers.FindString(e[0].Text) == e[0].Text && e[0].Text != "":
		t.line(name, quote(e[0].Text), help)
	case e != nil:
		t.line(name, quote(e.String()), help)
	case required:
		t.line(name, questionMark, help)
	}
}

func (t *table) flag(name string, set bool, help string) {
	if set {
		t.line(name, "true", help)
	}
}

func (t *table) comments(lines []string) {
	for _, line := range lines {
		fmt.Fprintf(t, "# %s\n", line)
	}
}

// format writes the draft.
func (d *drafter) format(hash string) string {
	s, t := d.script, &table{}
	fmt.Fprintf(t, "[[script]]\nsha1 = %s\n", quote(hash))
	action := quote(string(s.Do))
	if len(d.doubts) > 0 {
		action = questionMark
	}
	t.line("do", action, "debit, credit, transfer, hold, capture or void")
	t.comments(d.doubts)
	t.expression("key", s.Account.Key, true, "the key of the balance")
	t.expression("field", s.Account.Field, false, "its field in that hash")
	t.expression("to", s.To.Key, false, "the key of the balance that is paid")
	t.expression("to_field", s.To.Field, false, "its field in that hash")
	t.expression("hold", s.Hold, false, "the id of the hold")
	unit := `in minor units, unless the rule of the key says "as decimals"`
	if s.Decimals {
		unit = "in decimals"
	}
	t.expression("amount", s.Amount, s.Do != scripts.Void, unit)
	t.flag("decimals", s.Decimals, "1 means 1.00")
	t.flag("signed", s.Signed, "a negative amount is a debit")
	t.expression("id", s.ID, false, "names one change, so that a repeated call moves nothing")
	if s.ID == nil && !s.Do.EndsHold() {
		t.comments([]string{"No id was seen. Add one if an argument names the change. Otherwise see redis_plain_writes."})
	}
	t.flag("retry_refused", s.RetryRefused, "a refused call may be tried again with its id")
	t.flag("retry_standby", s.RetryStandby, "only a call that a standby has refused may be tried again")
	d.formatAnswers(t)
	if len(s.Ignore) > 0 {
		places := make([]string, len(s.Ignore))
		for i, p := range s.Ignore {
			places[i] = quote(p.String())
		}
		t.line("ignore", "["+strings.Join(places, ", ")+"]", "counters, which Ballast does not keep")
	}
	t.comments(d.notes)
	if s.Source != "" && utf8.ValidString(s.Source) {
		fmt.Fprintf(t, "source = %s\n", quote(s.Source))
	}
	return t.String()
}

func (d *drafter) formatAnswers(t *table) {
	s := d.script
	mayLackMoney := s.Do != scripts.Void && (s.Do != scripts.Credit || s.Signed)
	for _, each := range []struct {
		name     string
		answer   scripts.Answer
		required bool
		help     string
	}{
		{applied, s.Applied, true, "the answer if the call took effect"},
		{repeated, s.Repeated, false, "if its id took effect before"},
		{insufficient, s.Insufficient, mayLackMoney, "if there is too little"},
		{unknown, s.Unknown, true, "if there is no such account or hold"},
		{unknownTo, s.UnknownTo, false, "if the account that is paid does not exist"},
		{zero, s.Zero, false, "if the amount is 0"},
		{negative, s.Negative, false, "if the amount is negative"},
	} {
		switch {
		case d.open[each.name], each.required && !each.answer.Declared():
			t.line(each.name, questionMark, each.help)
		case each.answer.Declared():
			t.line(each.name, quote(each.answer.String()), each.help)
		}
	}
}
