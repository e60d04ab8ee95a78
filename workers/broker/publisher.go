package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
)

// publisher keeps a connection from one batch to the next, and watches the destination.
type publisher struct {
	dial       Dial
	sink       string
	logger     hclog.Logger
	connection Connection

	destination Destination
	inspectAt   time.Time
	warned      map[string]bool
	// end is the highest End so far. A destination with a lower End has lost messages.
	end uint64
	// id is the first ID that the destination has had.
	id string
	// lost is set if a Receipt or another ID has shown such a loss. A low End alone does not set
	// it, because a new leader of the destination may report an old End for a moment.
	lost error
	// old is the End at the start of a vacant turn. No message before it awaits a retry.
	old    uint64
	vacant bool
}

func (p *publisher) disconnect() {
	if p.connection != nil {
		p.connection.Close()
		p.connection = nil
	}
	p.inspectAt = time.Time{}
}

func (p *publisher) forgetDestination(vacant bool) {
	p.vacant = vacant
	p.old = 0
	p.end = 0
	p.id = ""
	p.lost = nil
	p.inspectAt = time.Time{}
}

// inspect connects if necessary, and returns an error unless the destination can take messages.
func (p *publisher) inspect(ctx context.Context) (err error) {
	if p.connection == nil {
		if p.connection, err = p.dial(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if p.destination, err = p.connection.Inspect(ctx); err != nil {
		return err
	}
	p.inspectAt = time.Now().Add(inspectInterval)
	for _, warning := range p.destination.Warnings {
		p.warn(warning)
	}
	p.id = cmp.Or(p.id, p.destination.ID)
	if id := p.destination.ID; id != "" && id != p.id {
		p.lost = p.explainLoss()
		return p.lost
	}
	if end := p.destination.End; end != nil {
		if *end < p.end {
			return p.explainLoss()
		}
		if p.vacant {
			p.old = *end
			p.vacant = false
		}
		p.end = *end
	}
	return nil
}

func (p *publisher) warn(warning string) {
	if !p.warned[warning] {
		p.warned[warning] = true
		p.logger.Warn("consumers may miss entries", "destination", p.destination.Name, "reason", warning)
	}
}

func (p *publisher) explainLoss() error {
	return fmt.Errorf("%s was recreated, or has lost messages: make sure that it is empty, and refill it with ballast sink set %s --after 0",
		p.destination.Name, p.sink)
}

// publish inspects the destination if that is due, and then publishes the start of a batch, which
// may be empty. resumed means that an earlier process may have published to the destination.
func (p *publisher) publish(turn context.Context, batch []Message, resumed bool) (acknowledged int, err error) {
	defer func() {
		if err != nil {
			p.disconnect()
		}
	}()
	if p.lost != nil {
		return 0, p.lost
	}
	if !time.Now().Before(p.inspectAt) {
		if err := p.inspect(turn); err != nil {
			return 0, err
		}
		if end := p.destination.End; resumed && end != nil && *end == 0 {
			p.warn("it has none of the entries before the sink's position: if it was recreated, refill it with " +
				"ballast sink set " + p.sink + " --after 0")
		}
	}
	if len(batch) == 0 {
		return 0, nil
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(turn), Timeout)
	defer stop()
	defer context.AfterFunc(turn, func() { time.AfterFunc(stopTimeout, stop) })()
	receipt, err := p.connection.Publish(ctx, batch, p.old)
	if receipt.End > 0 && receipt.End <= p.end {
		p.lost = p.explainLoss()
		return 0, p.lost
	}
	p.end = max(p.end, receipt.End)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the broker acknowledged nothing for %s: check that it runs and has a quorum", Timeout)
	}
	return receipt.Count, err
}
