package console

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/accountfilter"
)

// listFields are the fields of the first page's address that its links keep.
var listFields = []string{
	"label", "without_label", "search", "prefix", "ledger", "status", "no_parent", "expires_before", "no_renewals", "below",
	"top", "at", "by", "zone",
}

// openCustomers is what the first page selects if its address has none of those fields.
var openCustomers = url.Values{"status": {"open"}, "no_parent": {"true"}}

// selection is the set of accounts that an address asks for.
type selection struct {
	// Fields are the conditions as the user sent them, without empty ones.
	Fields url.Values
	// Ledgers are those that the session may use.
	Ledgers []*ballastv1.Ledger
	// Problem says why the accounts cannot be shown.
	Problem string

	filter *ballastv1.AccountFilter
	// asked has the Fields without a ledger that the page has chosen. It also has an empty status,
	// which keeps openCustomers away.
	asked url.Values
}

func (v *pageRequest) readSelection() (s selection, err error) {
	s.Fields = url.Values{}
	for _, name := range listFields {
		for _, value := range v.r.Form[name] {
			if value != "" && !slices.Contains(s.Fields[name], value) {
				s.Fields.Add(name, value)
			}
		}
	}
	if err := v.dropStrayBlanks(s.Fields); err != nil {
		return s, err
	}
	if s.asked = maps.Clone(s.Fields); v.r.Form.Has("status") {
		s.asked.Set("status", s.Fields.Get("status"))
	}
	if s.Ledgers, err = v.client.Ledgers(v.ctx, v.read()...); err != nil {
		return s, err
	}
	if !s.Fields.Has("ledger") && (s.Fields.Has("top") || s.Fields.Has("below") && len(s.Ledgers) == 1) {
		s.chooseFirstLedger()
	}
	if wrong := s.parse(v.Now.Location()); wrong != nil {
		s.Problem = capitalized(wrong.Error()) + "."
	}
	s.filter = accountfilter.Widen(s.filter)
	return s, nil
}

func (s *selection) chooseFirstLedger() {
	if len(s.Ledgers) > 0 {
		s.Fields.Set("ledger", s.Ledgers[0].GetName())
	}
}

// selectedLedgers returns the ledgers whose accounts the selection may have.
func (s *selection) selectedLedgers() (names []string) {
	for _, l := range s.Ledgers {
		if !s.Fields.Has("ledger") || s.Fields.Get("ledger") == l.GetName() {
			names = append(names, l.GetName())
		}
	}
	return names
}

// parse makes the filter from the fields.
func (s *selection) parse(zone *time.Location) (err error) {
	field := func(name string) string { return strings.TrimSpace(s.Fields.Get(name)) }
	ledger := slices.IndexFunc(s.Ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == s.Fields.Get("ledger") })
	if ledger < 0 && s.Fields.Has("ledger") {
		return fmt.Errorf("there is no ledger %q: choose one from the list", s.Fields.Get("ledger"))
	}
	c := accountfilter.Conditions{
		Labels: s.Fields["label"], WithoutLabels: s.Fields["without_label"], Prefix: s.Fields.Get("prefix"), Search: field("search"),
		Status: field("status"), NoParent: field("no_parent") == "true", NoRenewals: field("no_renewals") == "true",
	}
	if s.Fields.Has("expires_before") {
		before, err := period.ParseInstant(field("expires_before"), zone)
		if err != nil {
			return err
		}
		c.ExpiresBefore = max(before.UnixNano(), 1) // 0 would select all accounts
	}
	if s.Fields.Has("below") {
		if ledger < 0 {
			return errors.New("choose a ledger too, because amounts of different ledgers cannot be compared")
		}
		below, err := amount.Parse(field("below"), s.Ledgers[ledger].GetScale())
		if err != nil {
			return err
		}
		c.Below = &below
	}
	s.filter, err = c.Filter()
	return err
}

// IsStart reports whether the user has chosen nothing yet.
func (s *selection) IsStart() bool { return len(s.Fields) == 0 || s.IsOpenCustomers() }

// IsOpenCustomers reports whether the selection is that of all open customers.
func (s *selection) IsOpenCustomers() bool {
	return maps.EqualFunc(s.Fields, openCustomers, slices.Equal)
}

// AccountsTab returns the address of the same selection as a list.
func (s *selection) AccountsTab() string {
	fields := maps.Clone(s.asked)
	for _, ofRanking := range []string{"top", "at", "by"} {
		fields.Del(ofRanking)
	}
	return (&url.URL{Path: customerPath, RawQuery: fields.Encode()}).String()
}

// RankingTab returns the address of the same selection as a ranking. It drops the status open,
// which the first page has preset, because a closed customer may have spent the most.
func (s *selection) RankingTab() string {
	ranked := selection{Fields: maps.Clone(s.asked)}
	switch {
	case s.IsOpenCustomers():
		clear(ranked.Fields)
	case s.Fields.Get("status") == openCustomers.Get("status"):
		ranked.Fields.Del("status")
	}
	return ranked.replacing("top", []string{strconv.Itoa(accountsShown)})
}

// Without returns the address of the first page without the condition on one label.
func (s *selection) Without(field, label string) string {
	return s.replacing(field, slices.DeleteFunc(slices.Clone(s.Fields[field]), func(l string) bool { return l == label }))
}

func (s *selection) replacing(name string, values []string) string {
	fields := maps.Clone(s.Fields)
	fields[name] = values
	return (&url.URL{Path: customerPath, RawQuery: fields.Encode()}).String()
}

// Download returns the address of the file with all selected accounts.
func (s *selection) Download() string { return accountsPath + "?" + s.Fields.Encode() }
