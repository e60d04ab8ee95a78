package money

import (
	"context"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// readLabels converts the labels of a field.
func readLabels(field string, labels map[string]string) (format.Labels, error) {
	if len(labels) == 0 {
		return nil, nil
	}
	if err := limits.CheckLabels(labels); err != nil {
		return nil, &format.FieldError{Field: field, Problem: err.Error()}
	}
	return format.NewLabels(labels), nil
}

func (r *operationReader) setLabels(l *ballastv1.SetLabels) (err error) {
	r.op.Kind, r.op.Credit = format.KindSetLabels, r.bytes(l.GetAccount())
	if r.terms.Labels, err = readLabels("labels", l.GetLabels()); err != nil {
		return err
	}
	if err := limits.CheckLabelChange(l.GetLabels(), l.GetRemove()); err != nil {
		return &format.FieldError{Field: "remove", Problem: err.Error()}
	}
	r.terms.RemovedLabels = format.NewLabelKeys(l.GetRemove())
	return nil
}

// shownAccounts converts accounts for a caller, with their labels if the caller may read labels.
func shownAccounts(ctx context.Context, accounts ...ledger.Account) []*ballastv1.Account {
	var shown []*ballastv1.Account
	for i := range accounts {
		p := accountProto(&accounts[i])
		if len(accounts[i].Labels) > 0 && access.ScopeOf(ctx).ReadsLabels() {
			p.Labels = accounts[i].Labels.Map()
		}
		p.Expiring, p.ExpiresAt = unlessZero(accounts[i].Expiring.Amount), unlessZero(accounts[i].Expiring.At)
		shown = append(shown, p)
	}
	return shown
}

// labelColumns returns those of an account's present labels that have one of some keys.
func (m *Service) labelColumns(account string, keys []string) (labels map[string]string) {
	if len(keys) == 0 {
		return nil
	}
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		a, _ := s.AsWritten().Account([]byte(account))
		labels = a.Labels.Map()
	})
	maps.DeleteFunc(labels, func(key, _ string) bool { return !slices.Contains(keys, key) })
	return labels
}
