//go:build !nextversion

package fsm

import "github.com/ballastdb/ballast/fsm/proposal"

// SupportedVersion is the newest cluster version that this program supports.
const SupportedVersion = proposal.Version14
