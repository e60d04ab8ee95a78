//go:build nextversion

package fsm

import "github.com/ballastdb/ballast/fsm/proposal"

// SupportedVersion is one more than in a program without the build tag nextversion. The extra
// version changes nothing but the number. It exists to test an upgrade that raises the cluster
// version, with two programs of which only one can follow (tests/lab).
const SupportedVersion = proposal.Version14 + 1
