package node

import (
	"slices"

	"github.com/ballastdb/ballast/internal/conditions"
)

// conditions returns what the parts of this member find wrong. status.Show adds the conditions that
// follow from the facts.
func (mo *monitoring) conditions() []conditions.Condition {
	return slices.Concat(
		mo.progress.Conditions(),
		mo.reachability.Conditions(),
		mo.certificateConditions(),
		mo.httpCertificateConditions(),
		mo.parts.member.Conditions(),
		mo.parts.census.Conditions(),
		mo.parts.checker.Conditions(),
		mo.leadership.handovers.Conditions(),
		mo.snapshotting.eraser.Conditions(),
	)
}
