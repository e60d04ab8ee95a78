package neighbours

import (
	"errors"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// BenchmarkRefused compares two clusters. One of them has refused a caller a million times.
func BenchmarkRefused(b *testing.B) {
	_, quiet := open(b)
	cluster, others := open(b)
	refused := connect(b, cluster)
	ask := func(times int) {
		ops := make([]*ballastv1.Operation, times)
		for i := range ops {
			ops[i] = client.NewDebit("bob", 1)
		}
		results, err := refused.Submit(b.Context(), ops...)
		if err == nil {
			err = client.AsRefusal(ops[times-1], results[times-1])
		}
		if !errors.Is(err, client.ErrInsufficientFunds) {
			b.Errorf("got %v, want a refusal", err)
		}
	}
	for range 1000 {
		ask(1000)
	}
	credit := func(c *client.Client) func() error {
		return func() error {
			_, err := c.Credit(b.Context(), "alice", 1)
			return err
		}
	}
	compare(b,
		&situation{name: "without refusals", call: credit(quiet)},
		&situation{name: "after 1,000,000 refusals", call: credit(others)},
		&situation{name: "while that caller goes on", call: credit(others), beside: func() func() { return repeat(func() { ask(1) }) }},
		&situation{name: "while that caller succeeds", call: credit(others), beside: func() func() {
			return repeat(func() {
				if err := credit(refused)(); err != nil {
					b.Error(err)
				}
			})
		}},
	)
}
