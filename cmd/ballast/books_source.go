package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// booksSource says from which member to read whole books.
type booksSource struct {
	from  string
	stale bool
}

func (s *booksSource) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&s.from, "member", "", "`member` to read from; may be the leader (default: a follower)")
	flags.BoolVar(&s.stale, "stale", false, staleHelp)
}

// choice returns the options for the reads that go with an export.
func (s *booksSource) choice() []client.ReadOption { return (&readFlags{stale: s.stale}).choice() }

// booksRequest has the parameters of every request for books.
type booksRequest struct {
	endpoint   string
	least      uint64
	fromLeader bool
}

// openBooks finds a member that can send books, and requests either its present state or everything
// acknowledged before.
func openBooks[B any](
	ctx context.Context, a *cli.App, c *client.Client, from booksSource, open func(context.Context, booksRequest) (*B, error),
) (*B, error) {
	wait, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	least := uint64(0)
	if !from.stale {
		var err error
		if least, err = c.CommittedIndex(wait); err != nil {
			return nil, err
		}
	}
	refused := map[string]error{} // in this round, by member name
	for {
		answers := cli.LookForSource(wait, c, from.from)
		if err := cli.CheckMember(answers, from.from); err != nil {
			return nil, err
		}
		status, endpoint, err := cli.ChooseSource(answers, from.from, func(s *ballastv1.StatusResponse) error {
			return refused[s.GetName()]
		})
		if err == nil {
			books, err := open(ctx, booksRequest{endpoint: endpoint, least: least, fromLeader: from.from != "" || cli.Leads(status)})
			if err == nil || !errors.Is(err, client.ErrUnavailable) || ctx.Err() != nil {
				return books, err
			}
			refused[status.GetName()] = err
			continue
		}
		clear(refused)
		select {
		case <-wait.Done():
			return nil, cli.CodeError{Code: cli.ExitUnavailable, Err: err}
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// openBalances asks a member for the balances at the end of a period. The request selects the
// accounts.
func openBalances(
	ctx context.Context, a *cli.App, c *client.Client, from booksSource, p *ballastv1.Period, request *ballastv1.ExportBalancesRequest,
) (*client.Report[*ballastv1.AccountBalance], error) {
	request.Until, request.By = p.GetUntil(), p.GetBy()
	return openBooks(ctx, a, c, from, func(ctx context.Context, r booksRequest) (*client.Report[*ballastv1.AccountBalance], error) {
		request.LeastIndex, request.FromLeader = r.least, r.fromLeader
		return c.ExportBalances(ctx, r.endpoint, request)
	})
}

// asBooksHead returns the part of a report's head that an export has too.
func asBooksHead(head *ballastv1.ReportHead) *ballastv1.BooksHead {
	return &ballastv1.BooksHead{
		ClusterId: head.GetClusterId(), Member: head.GetMember(), Index: head.GetIndex(), LogTime: head.GetLogTime(),
		Sequence: head.GetSequence(),
	}
}

// ticker reports progress to a person from time to time.
type ticker struct {
	a    *cli.App
	said time.Time
}

const tickEvery = 2 * time.Second

func newTicker(a *cli.App) *ticker { return &ticker{a: a, said: time.Now()} }

func (t *ticker) at(rows, expected uint64) {
	if rows%1024 != 0 || time.Since(t.said) < tickEvery {
		return
	}
	t.said = time.Now()
	if expected == 0 {
		t.a.Note("%d rows", rows)
	} else {
		t.a.Note("%d of about %d rows", rows, expected)
	}
}

// brokeOff returns the error for books that ended early and are of no use.
func brokeOff(err error, rows uint64) error {
	return fmt.Errorf("the command stopped after %d rows, so the output is incomplete. Fix the cause, "+
		"then run the command again: %w", rows, err)
}
