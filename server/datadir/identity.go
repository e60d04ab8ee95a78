package datadir

import (
	"encoding/json/v2"
	"fmt"
	"time"
	"uuid"
)

// MaxNameLen is the longest name of a member, in bytes.
const MaxNameLen = 63

// Identity says which member of which cluster a data directory is.
type Identity struct {
	// ClusterID is the same for all members of a cluster.
	ClusterID uuid.UUID `json:"cluster_id"`
	// Name is the member's name, unique in the cluster. CheckName has the rules.
	Name string `json:"name"`
	// Incarnation is new at every Init, so that a wiped disk with an old name counts as another
	// member.
	Incarnation uuid.UUID `json:"incarnation"`
	// RecoveryEpoch counts recoveries from a lost majority.
	RecoveryEpoch uint64 `json:"recovery_epoch"`
	// CreatedAt is when Init ran, by the host's clock.
	CreatedAt time.Time `json:"created_at"`
}

// CheckName returns an error unless name can be a member's name: 1 to MaxNameLen of a-z, 0-9, '-',
// '_' and '.', starting with a letter or digit.
func CheckName(name string) error {
	if name == "" || len(name) > MaxNameLen {
		return fmt.Errorf("a member's name must have 1 to %d characters; %.80q has %d", MaxNameLen, name, len(name))
	}
	for i, c := range []byte(name) {
		alphanumeric := c >= 'a' && c <= 'z' || c >= '0' && c <= '9'
		if !alphanumeric && (i == 0 || c != '-' && c != '_' && c != '.') {
			return fmt.Errorf("a member's name contains only a-z, 0-9, '-', '_' and '.', and begins with a letter or digit; "+
				"%q has %q at position %d", name, c, i+1)
		}
	}
	return nil
}

func (id Identity) check() error {
	if id.ClusterID == uuid.Nil() {
		return fmt.Errorf("the cluster's UUID is missing or zero")
	}
	if id.Incarnation == uuid.Nil() {
		return fmt.Errorf("the incarnation's UUID is missing or zero")
	}
	return CheckName(id.Name)
}

// ReadIdentity reads which member the data directory dir belongs to, even while that member runs.
// If there is no identity, the error is os.ErrNotExist.
func ReadIdentity(dir string) (Identity, error) {
	data, err := readRecord(Layout{dir}.identity())
	if err != nil {
		return Identity{}, err
	}
	return decodeIdentity(data)
}

func encodeIdentity(id Identity, format int) ([]byte, error) {
	return encodeJSON("identity", format, id)
}

func decodeIdentity(data []byte) (Identity, error) {
	var id Identity
	payload, err := decodeRecord("identity", FormatVersion, data)
	if err != nil {
		return Identity{}, err
	}
	if err := decodeStrictly(payload, &id); err != nil {
		return Identity{}, err
	}
	return id, id.check()
}

// decodeStrictly decodes one JSON value and rejects unknown fields and anything after it.
func decodeStrictly(data []byte, into any) error {
	return json.Unmarshal(data, into, json.RejectUnknownMembers(true))
}
