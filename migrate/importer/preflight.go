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
	flag, needed := "--opening-balances", uint32(feature.OpeningBalances)
	if r.OpeningGrants {
		flag, needed = "--opening-grants", feature.OpeningGrants
	} else if r.plan.summary.Grants > 0 {
		r.plan.summary.warn("--opening-balances does not apply to grants, so paid grants count as sold on the day of the import. " +
			"If they were sold in another system, give --opening-grants, unless this repeats an earlier import")
	}
	version, err := r.clusterVersion(ctx)
	if err == nil && version < needed {
		r.plan.stop(fmt.Sprintf("%s needs cluster version %d, and this cluster has %d: finish its upgrade first", flag, needed, version))
	}
	return err
}
