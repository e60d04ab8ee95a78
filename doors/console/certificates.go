package console

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/survey"
)

// certificatesAge is how old the shown certificates may be. A handshake for every page would cost
// members more than the rest of the page.
const certificatesAge = time.Minute

// certificates caches what members presented recently.
type certificates struct {
	mu    sync.Mutex
	known map[string]seen // by client address
}

type seen struct {
	certificate *ballastv1.Certificate
	at          time.Time
}

func (c *certificates) get(address string) *ballastv1.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.known[address]; time.Since(was.at) < certificatesAge {
		return was.certificate
	}
	return nil
}

func (c *certificates) put(address string, certificate *ballastv1.Certificate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.known, func(_ string, was seen) bool { return time.Since(was.at) >= certificatesAge })
	c.known[address] = seen{certificate, time.Now()}
}

// certificatesOf returns the certificate that each answering member presents to new connections.
func (c *console) certificatesOf(ctx context.Context, members []*survey.Member) []*ballastv1.Certificate {
	all := make([]*ballastv1.Certificate, len(members))
	var looking panics.Group
	for i, m := range members {
		if m.Status == nil {
			continue
		}
		address := m.Answer.Endpoint
		all[i] = c.certificates.get(address)
		if all[i] != nil {
			continue
		}
		looking.Go(func() {
			// After an error, the page says that the certificate is unknown.
			if shown, err := c.Certificate(ctx, address); err == nil {
				all[i] = shown
				c.certificates.put(address, shown)
			}
		})
	}
	looking.Wait()
	return all
}
