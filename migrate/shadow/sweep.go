package shadow

import (
	"context"
	"net"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/migrate/reconcile"
)

// pageSize is how many balances one read checks.
const pageSize = 250

// sweep checks every balance, so that accounts without queued changes are compared too. A goroutine
// lists the accounts, and the main loop checks them between the changes.
type sweep struct {
	pages  chan []string // closed at the end of the list
	err    error         // set before that
	cancel context.CancelFunc

	page     []string // that the next reads check
	balances int
	// waiting are the requests for a report that came before the sweep began.
	waiting []net.Conn
}

func (s *shadow) startSweep(ctx context.Context) *sweep {
	ctx, cancel := context.WithCancel(ctx)
	w := &sweep{pages: make(chan []string, 1), cancel: cancel}
	book, ledger := s.Source.book(), s.state.Ledger
	go func() {
		defer close(w.pages)
		w.err = w.list(ctx, book, s.client, ledger)
	}()
	return w
}

// list sends the accounts of the source, and then those that only Ballast has.
func (w *sweep) list(ctx context.Context, book reconcile.Theirs, c *client.Client, ledger string) error {
	var page []string
	seen := map[string]bool{}
	send := func() {
		select {
		case w.pages <- page:
		case <-ctx.Done():
		}
		page = nil
	}
	add := func(account string) {
		if !seen[account] {
			seen[account], page = true, append(page, account)
		}
		if len(page) == pageSize {
			send()
		}
	}
	for row, err := range book.Rows(ctx) {
		if err != nil {
			return err
		}
		if !row.Stray {
			add(row.Account)
		}
	}
	for a, err := range c.ListAccounts(ctx, client.Filter{Ledger: ledger}) {
		if err != nil {
			return err
		}
		add(a.GetId())
	}
	send()
	return ctx.Err()
}

// advance takes the next page if one is ready. It reports whether the list has ended.
func (w *sweep) advance() (ended bool) {
	select {
	case page, more := <-w.pages:
		w.page = page
		return !more
	default:
		return false
	}
}

// stop ends the goroutine.
func (w *sweep) stop() {
	w.cancel()
	for more := true; more; {
		_, more = <-w.pages
	}
}
