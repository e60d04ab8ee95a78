package console_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestEveryListLeadsToItsEnd(t *testing.T) {
	s := open(t)
	s.customer("acme")
	var ops []*ballastv1.Operation
	for i := range 21 {
		ops = append(ops, client.NewCreateChildAccount(fmt.Sprintf("key-%02d", i), "acme"),
			client.NewHold("acme", 1, client.HoldTerms{Timeout: time.Hour}, client.WithReference(fmt.Sprintf("job-%02d", i))))
	}
	for range 101 {
		ops = append(ops, client.NewDebit("acme", 1, client.WithReference("stream")))
	}
	results, err := s.client.Submit(t.Context(), ops...)
	must(t, err)

	customer := s.read("?q=acme", "!key-20", "!job-00")
	s.read(s.link(customer, "newer accounts"), "key-20", "!key-19", "!newer accounts")
	s.read(s.link(customer, "older holds"), "job-00", "!job-01", "!older holds")
	s.read(s.link(s.read("?q=key", "key-19", "!key-20"), "more accounts"), "key-20", "!more accounts")
	last := fmt.Sprintf("#%d", results[len(results)-1].GetSequence())
	s.read(s.link(s.read("?q=stream"), "more matches"), "1 entry", last, "!more matches")
}
