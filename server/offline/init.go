package offline

import (
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/server/datadir"
)

// NewMember describes the member that a new data directory is for.
type NewMember struct {
	// ClusterID is the same for all members. Name is unique in the cluster.
	ClusterID uuid.UUID
	Name      string
	// Epoch is the cluster's recovery epoch. 0: it was never recovered.
	Epoch uint64
}

// Init makes the data directory of a new member, with an empty raft log of this kind. A start never
// creates one. Errors are those of datadir.Init.
func Init(dir string, m NewMember, logKind string, logger hclog.Logger) (datadir.Identity, error) {
	identity := newIdentity(m)
	return identity, datadir.Init(dir, identity, func(layout datadir.Layout) error { return makeLog(layout, logKind, logger, 0) })
}

// newIdentity returns the identity of a member that has never existed before.
func newIdentity(m NewMember) datadir.Identity {
	return datadir.Identity{
		ClusterID: m.ClusterID, Name: m.Name, Incarnation: uuid.New(), RecoveryEpoch: m.Epoch, CreatedAt: time.Now().UTC().Truncate(time.Second),
	}
}
