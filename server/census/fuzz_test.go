package census

import (
	"testing"
	"uuid"

	"google.golang.org/protobuf/proto"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// Another member's answer stops this member only with sufficient grounds: that member remembers
// what this one has forgotten, has found its original, is a confirmed leader, or is a majority of a
// later recovery epoch.
func FuzzCensus(f *testing.F) {
	self := Report{ID: "node-1/" + uuid.Nil().String(), Boots: 3, Token: 7, Term: 5, Last: 100}
	for _, answer := range []*raftv1.CensusResponse{
		{Id: []byte("node-2/x"), ConfigurationIndex: 9, Confirmed: true, Members: []*raftv1.CensusMember{
			{Id: []byte("node-2/x"), Address: []byte("b:1"), Voter: true}, {Id: []byte("node-1/y"), Address: []byte("a:1"), Voter: true},
		}},
		{
			Id: []byte("node-2/x"), RecoveryEpoch: 1 << 32, ConfigurationIndex: 9, Committed: true,
			Members: []*raftv1.CensusMember{{Id: []byte("node-2/x"), Voter: true}},
		},
		{Id: []byte("node-2/x"), Remembered: &raftv1.CensusMemory{Boots: 4, BootToken: 7, Term: 5, AppliedIndex: 90}},
	} {
		data, err := proto.Marshal(answer)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var wire raftv1.CensusResponse
		if proto.Unmarshal(data, &wire) != nil {
			return
		}
		answer := answerFromWire(&wire)
		if len(answer.Members) != len(wire.GetMembers()) || answer.ID != string(wire.GetId()) {
			t.Fatalf("%v was read as %+v", &wire, answer)
		}
		v := New(self, "a:1", nil).Judge(Log{WasMember: true}, []Answer{answer})
		grounds := answer.Confirmed && !answer.Lists(self.ID)
		switch v.Status {
		case RolledBack:
			grounds = answer.Remembered != nil && self.Contradicts(*answer.Remembered)
		case Duplicate:
			grounds = answer.Original != ""
		case LeftBehind:
			grounds = answer.Epoch > self.Epoch && answer.Lists(answer.ID)
		}
		if v.Refused() && !grounds {
			t.Fatalf("%+v by %v", v, &wire)
		}
	})
}
