package transport

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/testing/protofields"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

func TestEveryFieldOfProgressIsCarried(t *testing.T) {
	for field, sent := range protofields.Each(&raftv1.InstallSnapshotProgress{}) {
		if got := progressToWire(progressFromWire(sent)); !proto.Equal(got, sent) {
			t.Errorf("%s: sent %v, got %v", field, sent, got)
		}
	}
	protofields.CheckConverter(t, progressFromWire(protofields.Filled(&raftv1.InstallSnapshotProgress{})), progressToWire)
}
