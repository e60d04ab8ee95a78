package dropped

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client/topup"
)

// Lookups is a processor that paces its look-ups, and asks for no final answer twice. A look-up
// that finds nothing leaves no trace in the cluster, so the answers are kept in a file.
type Lookups struct {
	topup.Processor
	turns <-chan time.Time

	mu      sync.Mutex
	file    io.Writer
	answers map[string]topup.Outcome
}

// keptAnswer is a line of that file.
type keptAnswer struct {
	ID string
	topup.Outcome
}

// NewLookups reads the answers of earlier runs from a file, to which it then appends. It makes at
// most perSecond look-ups a second, from 1 to 1,000,000.
func NewLookups(processor topup.Processor, perSecond int, file io.ReadWriter) (*Lookups, error) {
	l := &Lookups{Processor: processor, turns: time.Tick(time.Second / time.Duration(perSecond)), file: file}
	l.answers = map[string]topup.Outcome{}
	kept, err := io.ReadAll(file)
	for line := range bytes.Lines(kept) {
		var answer keptAnswer
		if json.Unmarshal(line, &answer) == nil { // a torn line is asked for again
			l.answers[answer.ID] = answer.Outcome
		}
	}
	return l, err
}

// Answered returns how many final answers are known.
func (l *Lookups) Answered() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.answers)
}

// Lookup implements topup.Processor.
func (l *Lookups) Lookup(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	l.mu.Lock()
	outcome, known := l.answers[c.ID]
	l.mu.Unlock()
	if known {
		return outcome, nil
	}
	select {
	case <-l.turns:
	case <-ctx.Done():
		return outcome, ctx.Err()
	}
	outcome, err := l.Processor.Lookup(ctx, c)
	if err != nil || outcome.Status == topup.Unknown {
		return outcome, err
	}
	return outcome, l.keep(keptAnswer{c.ID, outcome})
}

func (l *Lookups) keep(answer keptAnswer) error {
	line, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answers[answer.ID] = answer.Outcome
	_, err = fmt.Fprintf(l.file, "\n%s", line)
	return err
}
