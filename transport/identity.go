package transport

import (
	"context"
	"fmt"
	"strings"
	"uuid"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"

	"github.com/ballastdb/ballast/internal/guard"
)

// Identity identifies a member, as its data directory does. Every message carries it.
type Identity struct {
	// ClusterID is the same for all members of a cluster.
	ClusterID [16]byte
	// Incarnation is created with the data directory. A member whose disk was wiped is another
	// member, even under the old name.
	Incarnation [16]byte
	// Epoch counts recoveries from a lost majority.
	Epoch uint64
}

const (
	// maxNameBytes bounds the name in a server id.
	maxNameBytes = 64
	// uuidTextBytes is the length of the incarnation in a server id.
	uuidTextBytes = 36
)

// ServerID returns a member's raft id: name/incarnation.
func ServerID(name string, incarnation [16]byte) raft.ServerID {
	return raft.ServerID(name + "/" + uuid.UUID(incarnation).String())
}

// ParseServerID splits a server id. It accepts only what ServerID returns, because a member must
// have exactly one id.
func ParseServerID(id raft.ServerID) (name string, incarnation [16]byte, err error) {
	name, text, found := strings.Cut(string(id), "/")
	if !found || name == "" || len(name) > maxNameBytes {
		return "", incarnation, fmt.Errorf("server id %.120q: expected name/incarnation, with a name of 1 to %d bytes", id, maxNameBytes)
	}
	parsed, err := uuid.Parse(text)
	if err != nil || parsed.String() != text {
		return "", incarnation, fmt.Errorf("server id %.120q: expected a UUID in lower case after the slash, found %.40q", id, text)
	}
	return name, parsed, nil
}

// envelope addresses a message to the member with incarnation to.
func (i Identity) envelope(to [16]byte) *raftv1.Envelope {
	return &raftv1.Envelope{
		ClusterId:       i.ClusterID[:],
		RecoveryEpoch:   i.Epoch,
		FromIncarnation: i.Incarnation[:],
		ToIncarnation:   to[:],
	}
}

// check returns an error if a message is not for this member. from is the sender's server id, if
// the message has one.
func (i Identity) check(e *raftv1.Envelope, from []byte) error {
	if !guard.On("cluster-id") {
		return nil
	}
	if e == nil {
		return fmt.Errorf("expected an envelope with cluster and incarnation, found none: the sender is not a member of a Ballast cluster")
	}
	if string(e.GetClusterId()) != string(i.ClusterID[:]) {
		return fmt.Errorf("cluster: expected %s, found %s: the sender belongs to another cluster; check its member addresses",
			idText(i.ClusterID[:]), idText(e.GetClusterId()))
	}
	if e.GetRecoveryEpoch() != i.Epoch {
		return fmt.Errorf("recovery epoch: expected %d, found %d: the member with the lower epoch was left out of a recovery; "+
			"keep its data, and see docs/runbooks/two-histories.md",
			i.Epoch, e.GetRecoveryEpoch())
	}
	if string(e.GetToIncarnation()) != string(i.Incarnation[:]) {
		return fmt.Errorf("receiver's incarnation: expected %s, found %s: this member's data directory is not the one that the sender knows; "+
			"remove the old member and add this one",
			idText(i.Incarnation[:]), idText(e.GetToIncarnation()))
	}
	if len(e.GetFromIncarnation()) != len(i.Incarnation) {
		return fmt.Errorf("sender's incarnation: expected %d bytes, found %d", len(i.Incarnation), len(e.GetFromIncarnation()))
	}
	if from == nil {
		return nil
	}
	_, incarnation, err := ParseServerID(raft.ServerID(from))
	if err != nil {
		return fmt.Errorf("sender: %w", err)
	}
	if string(e.GetFromIncarnation()) != string(incarnation[:]) {
		return fmt.Errorf("sender's incarnation: expected %s as in its server id, found %s",
			idText(incarnation[:]), idText(e.GetFromIncarnation()))
	}
	return nil
}

// checkCaller returns an error if the caller's proven name is not the one in the message. from is
// the sender's server id, or nil if the message has none.
func (c *Config) checkCaller(ctx context.Context, from []byte) error {
	if c.Caller == nil {
		return nil
	}
	caller, err := c.Caller(ctx)
	if err != nil || from == nil {
		return err
	}
	name, _, err := ParseServerID(raft.ServerID(from))
	if err != nil {
		return fmt.Errorf("sender: %w", err)
	}
	if name != caller {
		return fmt.Errorf("sender: the certificate belongs to member %s, but the message claims to be from member %s", caller, name)
	}
	return nil
}

// idText formats a UUID, or other bytes that a stranger sent instead.
func idText(b []byte) string {
	if len(b) != len(uuid.UUID{}) {
		return fmt.Sprintf("%.16x (%d bytes)", b, len(b))
	}
	return uuid.UUID(b).String()
}
