package access

import (
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/server/outcome"
)

// AdmitWorker returns an error unless the role worker is in use at this member's cluster version.
// Below that version, the members may go back to a release that refuses the role's certificates.
func (tc *TokenCheck) AdmitWorker() error {
	if !tc.Started() {
		return outcome.Retryable("this member is not ready yet: ask another one")
	}
	version := tc.ClusterVersion()
	if version >= feature.WorkerRole {
		return nil
	}
	if why := tc.Uninformed(); why != "" {
		return outcome.WithLeader(outcome.Retryable("this member %s and may not know the cluster's version: ask another one", why), tc.Leader)
	}
	return outcome.Precondition("the role worker needs cluster version %d, and the cluster has %d: "+
		"run ballast cluster raise-version %[1]d, or use a certificate with another role until then", feature.WorkerRole, version)
}
