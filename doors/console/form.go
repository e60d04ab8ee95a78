package console

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// form is the content of an action's page.
type form struct {
	action
	calendar
	Account       *ballastv1.Account
	Asset, Writer string
	// Fields are the values of the form, as the browser sent them or with their defaults.
	Fields url.Values
	// Problems says what is wrong with a field, by its name.
	Problems map[string]string
	// Obstacle says why the action cannot be done at present.
	Obstacle string
	// Outdated says what has changed since the user saw the form, who must then confirm it again.
	Outdated string
	// Caution is what the user should know before filling in the form.
	Caution string
	// Instead leads to another form, if its Text is set.
	Instead otherForm
	// Warnings name what the action leaves alone, although the user may expect otherwise.
	Warnings []warning
	// Facts describe what the action is about. Changes and Effects say what will happen.
	Facts   []fact
	Changes []change
	Effects []string
	// Lifetimes are offered if the action makes a grant.
	Lifetimes []lifetime
	// Button is the text of the button that does it. Danger gives it a warning colour.
	Button string
	Danger bool
	// Reviewing means that the fields are fixed, and only the button is left to press.
	Reviewing bool
	// Begun means that a part of the action has taken effect, so that its fields cannot change.
	Begun bool
	// Unanswered says why it is not known whether the action took effect.
	Unanswered string

	posted bool // the button was pressed
	// describe adds the previewed results to Changes and Effects. It may be nil.
	describe func(*ballastv1.PreviewResponse)
}

type otherForm struct{ Text, To string }

// warning has a link if the Text of Other is set.
type warning struct {
	Text  string
	Other otherForm
}

type fact struct {
	Name, Value string
	// At is shown instead of Value if it is set, Unix nanoseconds.
	At int64
}

// change is an amount before and after an action, in minor units.
type change struct {
	Name          string
	Before, After int64
}

// filledIn reports whether the user has sent the fields, for a review or for good.
func (f *form) filledIn() bool { return f.posted || f.Fields.Has("review") }

// reason returns the reason in one line, and notes what is wrong with it.
func (f *form) reason() string {
	reason := strings.Join(strings.Fields(f.Fields.Get("reason")), " ")
	switch {
	case reason == "":
		f.Problems["reason"] = "Write down the reason."
	case !utf8.ValidString(reason) || strings.ContainsFunc(reason, unicode.IsControl):
		f.Problems["reason"] = "The reason has a character that cannot be stored. Type it again."
	case len(reason) > maxReasonBytes:
		f.Problems["reason"] = fmt.Sprintf("Shorten the reason. It has %d bytes, and the limit is %d.", len(reason), maxReasonBytes)
	}
	return reason
}

// amount returns the amount in minor units, and notes what is wrong with it. It is 0 until the user
// has entered a valid one.
func (f *form) amount() int64 {
	if !f.filledIn() {
		return 0
	}
	scale := f.Account.GetScale()
	units, err := amount.Parse(strings.TrimSpace(f.Fields.Get("amount")), scale)
	switch {
	case errors.Is(err, amount.ErrTooManyDecimals):
		f.Problems["amount"] = fmt.Sprintf("This ledger has %s. Amounts are never rounded.", plural(int(scale), "decimal"))
	case errors.Is(err, amount.ErrRange):
		f.Problems["amount"] = "This amount is too large."
	case err != nil:
		f.Problems["amount"] = "Write the amount with digits and at most one point, without commas or spaces."
	case units <= 0:
		f.Problems["amount"] = "The amount must be more than zero."
	default:
		return units
	}
	return 0
}

// text writes minor units with the ledger's asset.
func (f *form) text(units int64) string {
	return strings.TrimSpace(amountText(units, f.Account.GetScale()) + " " + f.Asset)
}

// Back returns the address of the customer's page.
func (f *form) Back() string { return address(customerPath, "q", f.Fields.Get("account")) }

// Edit returns the address of the same form with its fields open.
func (f *form) Edit() string { return Path + f.Name + "?" + f.without("review").Encode() }

// Target returns the address to which the form is sent. It has the id, so that a browser which
// restores or duplicates the tab of an unanswered form opens the same form.
func (f *form) Target() string {
	return Path + f.Name + "?" + f.without("review", "amount", "reason", "days").Encode()
}

// Hidden returns the fields that the user does not see.
func (f *form) Hidden() url.Values {
	if f.Reviewing {
		return f.without("review")
	}
	return f.without("review", "amount", "reason", "days")
}

func (f *form) without(names ...string) url.Values {
	fields := url.Values{}
	for name := range f.Fields {
		fields.Set(name, f.Fields.Get(name))
	}
	for _, name := range names {
		fields.Del(name)
	}
	return fields
}
