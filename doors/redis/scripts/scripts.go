// Package scripts reads declarations of the Lua scripts that programs use to change balances in
// Redis. It never runs a script: the declaration says what it does to a balance, and that is done
// as one operation. The command line drafts declarations, and checks them against their scripts.
package scripts

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// Scripts has the declared scripts by their SHA-1, in 40 lower-case digits.
type Scripts map[string]Script

// Action is what a script does, by its name in a declaration.
type Action string

// Actions.
const (
	Debit    Action = "debit"
	Credit   Action = "credit"
	Transfer Action = "transfer"
	Hold     Action = "hold"
	Capture  Action = "capture"
	Void     Action = "void"
)

var actions = []string{string(Debit), string(Credit), string(Transfer), string(Hold), string(Capture), string(Void)}

// EndsHold reports whether the action ends a hold.
func (a Action) EndsHold() bool { return a == Capture || a == Void }

// Place is where Redis keeps a value: in a key, or in a field of the hash with that key.
type Place struct {
	Key, Field Expression
}

// String returns the place as the list ignore writes it: the key, and the field after a comma.
func (p Place) String() string {
	if p.Field == nil {
		return p.Key.String()
	}
	return p.Key.String() + ", " + p.Field.String()
}

// Inputs returns the keys and arguments that the place uses.
func (p Place) Inputs() []Term { return append(p.Key.Inputs(), p.Field.Inputs()...) }

// Script is the declaration of one script.
type Script struct {
	Do Action
	// Account is the place of the balance. To is that of the balance that a transfer pays.
	Account, To Place
	// Amount is in minor units, unless Decimals is set or the rule of the key says "as decimals".
	Amount   Expression
	Decimals bool
	// Signed means that a negative amount turns a debit into a credit, and a credit into a debit.
	Signed bool
	// ID names the change, and a new hold too. RetryRefused means that a call whose id was refused
	// before is a new attempt. RetryStandby means the same only for the refusals of a standby.
	ID                         Expression
	RetryRefused, RetryStandby bool
	// Hold is the id of the hold to end. Seconds is how long a new hold lasts.
	Hold, Seconds Expression

	// Applied is the answer if the call took effect, and Repeated if its id took effect before.
	Applied, Repeated Answer
	// Insufficient is the answer if too little was available or held.
	Insufficient Answer
	// Unknown is the answer if the account or the open hold does not exist, and UnknownTo if the
	// account that a transfer pays does not.
	Unknown, UnknownTo Answer
	// Zero is the answer to the amount 0, which only reads. Negative is the answer to a negative
	// amount unless Signed is set.
	Zero, Negative Answer

	// Source is the text of the script, if the declaration has it. Ignore lists places that the
	// script uses and that are no balances. Members use neither: they are for checking.
	Source string
	Ignore []Place
}

// Required returns the expressions that a call must have all keys and arguments for. A call may
// lack those of the id.
func (s Script) Required() []Expression {
	return []Expression{s.Account.Key, s.Account.Field, s.To.Key, s.To.Field, s.Amount, s.Hold, s.Seconds}
}

// Change returns by how much an amount changes what is available on the account. It is 0 for the
// end of a hold, whose effect depends on the hold.
func (s Script) Change(amount int64) int64 {
	switch {
	case s.Do.EndsHold():
		return 0
	case s.Do == Credit:
		return amount
	}
	return -amount
}

// Amounts returns what an answer reports after a call with this amount took effect and left this
// balance. toBalance matters only for a transfer.
func (s Script) Amounts(amount, balance, toBalance int64) Amounts {
	return Amounts{Amount: amount, Balance: balance, Before: balance - s.Change(amount), ToBalance: toBalance, ToBefore: toBalance - amount}
}

// declaration is a script as written in the file.
type declaration struct {
	SHA1         string   `toml:"sha1"`
	Do           string   `toml:"do"`
	Key          string   `toml:"key"`
	Field        string   `toml:"field"`
	To           string   `toml:"to"`
	ToField      string   `toml:"to_field"`
	Amount       string   `toml:"amount"`
	Decimals     bool     `toml:"decimals"`
	Signed       bool     `toml:"signed"`
	ID           string   `toml:"id"`
	Hold         string   `toml:"hold"`
	Seconds      string   `toml:"seconds"`
	RetryRefused bool     `toml:"retry_refused"`
	RetryStandby bool     `toml:"retry_standby"`
	Applied      string   `toml:"applied"`
	Repeated     string   `toml:"repeated"`
	Insufficient string   `toml:"insufficient"`
	Unknown      string   `toml:"unknown"`
	UnknownTo    string   `toml:"unknown_to"`
	Zero         string   `toml:"zero"`
	Negative     string   `toml:"negative"`
	Ignore       []string `toml:"ignore"`
	Source       string   `toml:"source"`
}

// Parse reads a file of declarations. Each one is a table [[script]].
func Parse(text string) (Scripts, error) {
	var file struct {
		Script []declaration `toml:"script"`
	}
	known, err := toml.Decode(text, &file)
	if err != nil {
		return nil, err
	}
	if extra := known.Undecoded(); len(extra) > 0 {
		return nil, fmt.Errorf("unknown key %s", extra[0])
	}
	scripts := Scripts{}
	for i, d := range file.Script {
		hash := strings.ToLower(d.SHA1)
		if !IsHash(hash) {
			return nil, fmt.Errorf("script %d: sha1 = %.60q: expected 40 hexadecimal digits, as sha1sum prints them", i+1, d.SHA1)
		}
		if _, twice := scripts[hash]; twice {
			return nil, fmt.Errorf("script %s is declared twice", hash)
		}
		if scripts[hash], err = d.parse(); err != nil {
			return nil, fmt.Errorf("script %s: %w", hash, err)
		}
	}
	return scripts, nil
}

// Hash returns the hash by which Redis names a script.
func Hash(source string) string {
	hash := sha1.Sum([]byte(source))
	return hex.EncodeToString(hash[:])
}

// IsHash reports whether a text is a SHA-1 in hexadecimal digits.
func IsHash(text string) bool {
	digits, err := hex.DecodeString(text)
	return err == nil && len(digits) == sha1.Size
}

func (d declaration) parse() (Script, error) {
	if !slices.Contains(actions, d.Do) {
		return Script{}, fmt.Errorf("do = %q: expected %s", d.Do, strings.Join(actions, ", "))
	}
	s := Script{
		Do: Action(d.Do), Decimals: d.Decimals, Signed: d.Signed, RetryRefused: d.RetryRefused, RetryStandby: d.RetryStandby, Source: d.Source,
	}
	errs := slices.Concat(d.parseExpressions(&s), d.parseAnswers(&s))
	if s.Signed && s.Do != Debit && s.Do != Credit {
		errs = append(errs, fmt.Errorf("signed = true: the amount of a %s cannot be negative", s.Do))
	}
	if s.ID != nil && len(s.ID.Inputs()) == 0 {
		errs = append(errs, fmt.Errorf("id = %q: all calls would have the same id. Build the id from a key or an argument", d.ID))
	}
	for _, text := range d.Ignore {
		place, err := parsePlace(text)
		s.Ignore, errs = append(s.Ignore, place), append(errs, err)
	}
	return s, errors.Join(errs...)
}

func (d declaration) parseExpressions(s *Script) (errs []error) {
	ends, transfers := s.Do.EndsHold(), s.Do == Transfer
	for _, each := range []struct {
		name, text        string
		to                *Expression
		required, allowed bool
	}{
		{"key", d.Key, &s.Account.Key, !ends || d.Decimals || d.Field != "", true}, // a hold belongs to one account
		{"field", d.Field, &s.Account.Field, false, true},
		{"to", d.To, &s.To.Key, transfers, transfers},
		{"to_field", d.ToField, &s.To.Field, false, transfers},
		{"amount", d.Amount, &s.Amount, !ends, s.Do != Void},
		{"id", d.ID, &s.ID, s.Do == Hold, true},
		{"hold", d.Hold, &s.Hold, ends, ends},
		{"seconds", d.Seconds, &s.Seconds, false, s.Do == Hold},
	} {
		var err error
		switch {
		case each.text == "" && !each.required:
		case !each.allowed:
			errs = append(errs, fmt.Errorf("%s = %q: this setting does not apply to a %s", each.name, each.text, d.Do))
		default:
			if *each.to, err = ParseExpression(each.text); err != nil {
				errs = append(errs, fmt.Errorf("%s = %w", each.name, err))
			}
		}
	}
	return errs
}

func (d declaration) parseAnswers(s *Script) (errs []error) {
	ends, transfers := s.Do.EndsHold(), s.Do == Transfer
	mayLackMoney := s.Do != Void && (s.Do != Credit || s.Signed)
	for _, each := range []struct {
		name, text        string
		to                *Answer
		required, allowed bool
		knowsPayee        bool
	}{
		{"applied", d.Applied, &s.Applied, true, true, transfers},
		{"repeated", d.Repeated, &s.Repeated, false, true, transfers},
		{"insufficient", d.Insufficient, &s.Insufficient, mayLackMoney, true, transfers},
		{"unknown", d.Unknown, &s.Unknown, true, true, false},
		{"unknown_to", d.UnknownTo, &s.UnknownTo, false, transfers, false},
		{"zero", d.Zero, &s.Zero, false, !ends, transfers},
		{"negative", d.Negative, &s.Negative, false, !s.Signed, false},
	} {
		if each.text == "" && !each.required {
			continue
		}
		var err error
		switch *each.to, err = ParseAnswer(each.text); {
		case !each.allowed:
			errs = append(errs, fmt.Errorf("%s = %q: this script never gives that answer. Delete the line", each.name, each.text))
		case err != nil:
			errs = append(errs, fmt.Errorf("%s = %w", each.name, err))
		case each.to.ReportsPayee() && !each.knowsPayee:
			errs = append(errs, fmt.Errorf("%s = %q: to_balance and to_before are not known in this answer", each.name, each.text))
		}
	}
	return errs
}

// parsePlace reads an item of ignore.
func parsePlace(text string) (place Place, err error) {
	p := parser{rest: text}
	if place.Key, err = p.expression(); err == nil && p.skip(",") {
		place.Field, err = p.expression()
	}
	isVariable := func(t Term) bool { return t.Kind == Variable }
	if err != nil || !p.ended() || slices.ContainsFunc(slices.Concat(place.Key, place.Field), isVariable) {
		return place, fmt.Errorf(`ignore has %q: expected a key such as KEYS[2], or a key and a field such as KEYS[1], 'used'`, text)
	}
	return place, nil
}
