package webhooks

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
)

// The sinks for brokers send the same bodies.
func TestWebhooksHaveOnlyTheKeysOfLabels(t *testing.T) {
	b := openBank(t, 1)
	r := b.receive(acceptAll)
	b.start(b.hooks, "sink", "webhook", "--name", "labels", "--url", r.url, "--after=0", "--kind=all")
	results, err := b.client.Submit(b.ctx(), client.NewCreateLedger("usd", "USD", 2),
		client.NewCreateAccount("ann", "usd", client.Limits{}, client.WithLabels(map[string]string{"name": "Erasable"})),
		client.NewSetLabels("ann", map[string]string{"plan": "Erasable"}, []string{"name"}, client.WithIfLabel("name", "Erasable")))
	must(t, err)
	b.awaitEvents(r, results[1].GetSequence(), results[2].GetSequence())
	var bodies string
	for _, request := range r.all() {
		bodies += request.Body
	}
	if strings.Contains(bodies, "Erasable") || !strings.Contains(bodies, `"set":["name"]`) || !strings.Contains(bodies, `"removed":["name"]`) {
		t.Errorf("the bodies must have the keys and no value: %s", bodies)
	}
}
