package status

import (
	"strings"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
)

// Identity identifies a member. It is known before raft runs.
type Identity struct {
	// Self is this member's raft server id and its configured addresses.
	Self roster.Member
	// ClusterID is the cluster's UUID in its usual text.
	ClusterID string
	// Epoch counts recoveries from a lost majority.
	Epoch uint64
	// Version is the program's version, and PID is the process id.
	Version string
	PID     int
	// RedisAddress serves the Redis protocol; empty if none does.
	RedisAddress string
	// RedisKeys are the rules for its keys.
	RedisKeys string
}

// Status returns a status with the identity only.
func (i *Identity) Status() *ballastv1.StatusResponse {
	_, incarnation, _ := strings.Cut(i.Self.ID, "/")
	return &ballastv1.StatusResponse{
		Name: cluster.Name(raft.ServerID(i.Self.ID)), ClusterId: i.ClusterID, Incarnation: incarnation, Id: i.Self.ID, RecoveryEpoch: i.Epoch,
		Pid: int64(i.PID), Version: i.Version, OldestClusterVersion: fsm.FirstVersion, NewestClusterVersion: i.Self.NewestVersion,
		MemberAddress: i.Self.MemberAddress, ClientAddress: i.Self.ClientAddress, OperatorAddress: i.Self.OperatorAddress,
		RedisAddress: i.RedisAddress, RedisKeys: i.RedisKeys,
	}
}
