package importer

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/internal/feature"
)

// checkBookingAsOpening stops an import of opening balances into a cluster that has none.
func (r *run) checkBookingAsOpening(ctx context.Context) error {
	if !r.OpeningBalances {
		return nil
	}
	if r.plan.summary.Grants > 0 {
		r.plan.summary.warn("--opening-balances does not apply to grants, so paid grants count as sold on the day of the import")
	}
	version, err := r.clusterVersion(ctx)
	if err == nil && version < feature.OpeningBalances {
		r.plan.stop(fmt.Sprintf("--opening-balances needs cluster version %d, and this cluster has %d: finish its upgrade first",
			feature.OpeningBalances, version))
	}
	return err
}
