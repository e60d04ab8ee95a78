package linearizability

import (
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/model"
)

// A round also fails unless every kind has taken effect in it. This test says so without a cluster.
func TestLoadHasEveryKind(t *testing.T) {
	c, r := newCell("usd", 0, time.Now()), rand.New(rand.NewPCG(1, 1))
	c.entries, c.packs = []booked{{"debit", 1}}, []booked{{"pack", 2}}
	c.charges = []string{"charge"}
	drawn := map[protoreflect.Name]*ballastv1.Operation{}
	for range 5000 {
		for _, op := range c.invent(r).ops {
			drawn[kindOf(op).Name()] = op
		}
	}
	for i := range opinfo.Kinds().Len() {
		kind := opinfo.Kinds().Get(i)
		switch op := drawn[kind.Name()]; {
		case op == nil:
			t.Errorf("the load never asks for %s: add a row to kinds.go", kind.Name())
		case model.New("usd").Apply(op, 0).Code == ballastv1.ResultCode_RESULT_CODE_UNSPECIFIED:
			t.Errorf("the checks do not know %s: add its rules to package model", kind.Name())
		case routes[kind.Name()] == "" && httpapi.Serves(kind.Message().FullName()):
			t.Errorf("the load never sends %s over HTTP: add its path to door_http.go", kind.Name())
		}
	}
}
