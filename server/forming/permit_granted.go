package forming

import (
	"cmp"
	"context"
	"fmt"
	"sync"
)

// ErrNotGranted is the ErrPermitMissing of the permit "operator".
var ErrNotGranted = fmt.Errorf("%w until ballast cluster form grants it", ErrPermitMissing)

// granted is a permit in memory. It is missing after every start, until an operator grants it.
type granted struct {
	mu      sync.Mutex
	exists  bool
	content string
}

// NeedsGrant reports whether this is the permit "operator".
func (p *Permit) NeedsGrant() bool {
	_, ok := p.store.(*granted)
	return ok
}

// Grant makes the permit "operator" exist; a spent one stays spent. It does nothing to other
// permits.
func (p *Permit) Grant() {
	if g, ok := p.store.(*granted); ok {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.exists = true
	}
}

func (g *granted) read(ctx context.Context) (string, error) { return g.writeIfEmpty(ctx, "") }

func (g *granted) writeIfEmpty(_ context.Context, content string) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.exists {
		return "", ErrNotGranted
	}
	g.content = cmp.Or(g.content, content)
	return g.content, nil
}
