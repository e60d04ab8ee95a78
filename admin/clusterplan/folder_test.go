package clusterplan

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"strings"
	"testing"
	"uuid"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// binaryID is a cluster's id as every release sends it to a host's agent.
type binaryID []byte

func (id binaryID) MarshalBinary() ([]byte, error) { return id, nil }

func (id *binaryID) UnmarshalBinary(b []byte) error {
	*id = bytes.Clone(b)
	return nil
}

func TestAFolderReachesTheAgentOfAnotherRelease(t *testing.T) {
	id := uuid.New()
	sent := Folder{ClusterID: ClusterID{id}}
	var wire bytes.Buffer
	var theirs struct{ ClusterID binaryID }
	testcheck.Must(t, gob.NewEncoder(&wire).Encode(sent))
	testcheck.Must(t, gob.NewDecoder(&wire).Decode(&theirs))
	var received Folder
	testcheck.Must(t, gob.NewEncoder(&wire).Encode(theirs))
	testcheck.Must(t, gob.NewDecoder(&wire).Decode(&received))
	if !bytes.Equal(theirs.ClusterID, id[:]) || received.ClusterID != sent.ClusterID {
		t.Errorf("%s arrived as %x, and came back as %s", id, theirs.ClusterID, received.ClusterID)
	}
	stored, err := json.Marshal(sent)
	testcheck.Must(t, err)
	if want := `"cluster_id":"` + id.String() + `"`; !strings.Contains(string(stored), want) {
		t.Errorf("%s lacks %s", stored, want)
	}
}
