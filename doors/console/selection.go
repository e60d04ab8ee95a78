package console

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// listFields are the fields of the first page's address that its links keep.
var listFields = []string{"label", "search", "prefix", "ledger", "status", "expires_before", "below", "top", "at", "by", "zone"}

var statuses = map[string]ballastv1.AccountStatus{
	"":        ballastv1.AccountStatus_ACCOUNT_STATUS_UNSPECIFIED,
	"frozen":  ballastv1.AccountStatus_ACCOUNT_STATUS_FROZEN,
	"in-debt": ballastv1.AccountStatus_ACCOUNT_STATUS_IN_DEBT,
	"closed":  ballastv1.AccountStatus_ACCOUNT_STATUS_CLOSED,
}

// selection is the set of accounts that an address asks for.
type selection struct {
	// Fields are the conditions as the user sent them, without empty ones.
	Fields url.Values
	// Ledgers are those that the session may use.
	Ledgers []*ballastv1.Ledger
	// Problem says why the accounts cannot be shown.
	Problem string

	filter *ballastv1.AccountFilter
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
	if s.Ledgers, err = v.client.Ledgers(v.ctx, v.read()...); err != nil {
		return s, err
	}
	if !s.Fields.Has("ledger") && (s.Fields.Has("top") || s.Fields.Has("below") && len(s.Ledgers) == 1) {
		s.chooseFirstLedger()
	}
	if wrong := s.parse(v.Now.Location()); wrong != nil {
		s.Problem = capitalized(wrong.Error()) + "."
	}
	return s, nil
}

func (s *selection) chooseFirstLedger() {
	if len(s.Ledgers) > 0 {
		s.Fields.Set("ledger", s.Ledgers[0].GetName())
	}
}

// parse makes the filter from the fields.
func (s *selection) parse(zone *time.Location) (err error) {
	field := func(name string) string { return strings.TrimSpace(s.Fields.Get(name)) }
	status, known := statuses[field("status")]
	if !known {
		return fmt.Errorf("there is no status %q: choose one from the list", field("status"))
	}
	ledger := slices.IndexFunc(s.Ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == s.Fields.Get("ledger") })
	if ledger < 0 && s.Fields.Has("ledger") {
		return fmt.Errorf("there is no ledger %q: choose one from the list", s.Fields.Get("ledger"))
	}
	s.filter = &ballastv1.AccountFilter{Prefix: s.Fields.Get("prefix"), Search: field("search"), Status: status}
	if s.Fields.Has("expires_before") {
		before, err := period.ParseInstant(field("expires_before"), zone)
		if err != nil {
			return err
		}
		s.filter.ExpiresBefore = max(before.UnixNano(), 1) // 0 would select all accounts
	}
	if s.Fields.Has("below") {
		if ledger < 0 {
			return errors.New("choose a ledger too, because amounts of different ledgers cannot be compared")
		}
		below, err := amount.Parse(field("below"), s.Ledgers[ledger].GetScale())
		if err != nil {
			return err
		}
		s.filter.Below = &below
	}
	s.filter.Labels, err = limits.ParseLabels(s.Fields["label"])
	return err
}

// listFilter keeps the prefix and the amount out of Match, so that they also work below cluster
// version 7.
func (s *selection) listFilter() client.Filter {
	f := s.filter
	match := &ballastv1.AccountFilter{Labels: f.GetLabels(), Search: f.GetSearch(), Status: f.GetStatus(), ExpiresBefore: f.GetExpiresBefore()}
	return client.Filter{Prefix: f.GetPrefix(), Ledger: s.Fields.Get("ledger"), Below: f.Below, Match: unlessEmpty(match)}
}

// unlessEmpty returns nil for a filter without conditions, which then needs no cluster version.
func unlessEmpty(f *ballastv1.AccountFilter) *ballastv1.AccountFilter {
	if proto.Size(f) == 0 {
		return nil
	}
	return f
}

// With returns the address of the first page with one field changed. Empty: without the field.
func (s *selection) With(name, value string) string {
	return s.replacing(name, strings.Fields(value))
}

// Without returns the address of the first page without the condition on one label.
func (s *selection) Without(label string) string {
	return s.replacing("label", slices.DeleteFunc(slices.Clone(s.Fields["label"]), func(l string) bool { return l == label }))
}

func (s *selection) replacing(name string, values []string) string {
	fields := maps.Clone(s.Fields)
	fields[name] = values
	return (&url.URL{Path: customerPath, RawQuery: fields.Encode()}).String()
}

// Download returns the address of the file with all selected accounts.
func (s *selection) Download() string { return accountsPath + "?" + s.Fields.Encode() }
