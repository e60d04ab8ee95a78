package money

import (
	"context"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// readFilter checks and converts the filter of a request about a ledger, or about all if the name
// is empty.
func readFilter(ctx context.Context, p *ballastv1.AccountFilter, ledgerName string) (ledger.Filter, *outcome.Failure) {
	f := ledger.Filter{
		Prefix: p.GetPrefix(), Search: ledger.FoldCase(nil, []byte(p.GetSearch())), Status: ledger.Status(p.GetStatus()),
		ExpiresBefore: p.GetExpiresBefore(), HasBelow: p != nil && p.Below != nil, Below: p.GetBelow(),
		Without: p.GetWithoutLabel(), NoParent: p.GetNoParent(), NoRenewals: p.GetNoRenewals(),
	}
	if words := p.GetWords(); len(words) > limits.LabelValue {
		return f, outcome.Invalid("words: want at most %d bytes, found %d", limits.LabelValue, len(words))
	} else if words != "" {
		f.HasWords = hasWords(words)
	}
	if err := limits.CheckExcludedLabels(f.Without); err != nil {
		return f, outcome.Invalid("without_label: %v", err)
	}
	var err error
	if f.Labels, err = readLabels("labels", p.GetLabels()); err != nil {
		return f, outcome.Invalid("%v", err)
	}
	switch _, known := ballastv1.AccountStatus_name[int32(p.GetStatus())]; {
	case f.ReadsLabels() && !access.ScopeOf(ctx).ReadsLabels():
		return f, outcome.NotDone(codes.PermissionDenied, access.LabelsDenial)
	case len(f.Prefix) > format.MaxAccountLen:
		return f, outcome.Invalid("prefix: want at most %d bytes, found %d", format.MaxAccountLen, len(f.Prefix))
	case len(p.GetSearch()) > limits.LabelValue:
		return f, outcome.Invalid("search: want at most %d bytes, found %d", limits.LabelValue, len(p.GetSearch()))
	case !known:
		return f, outcome.Invalid("status: want open, suspended, frozen, in debt or closed, found %d", p.GetStatus())
	case f.ExpiresBefore < 0:
		return f, outcome.Invalid("expires_before: want Unix nanoseconds above 0, found %d", f.ExpiresBefore)
	case f.NoRenewals && f.ExpiresBefore == 0:
		return f, outcome.Invalid("no_renewals: this field works only together with expires_before")
	case f.HasBelow && ledgerName == "":
		return f, outcome.Invalid("ledger: this field is required, because the filter \"below\" works only within one ledger")
	}
	return f, nil
}
