package main

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/migrate/importer"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// ourBooks adapts the cluster to the comparison.
type ourBooks struct {
	a     *cli.App
	c     *client.Client
	flags *reconcileFlags
}

// Accounts implements reconcile.Ours.
func (b *ourBooks) Accounts(ctx context.Context, ledger string) (*ballastv1.BooksHead, iter.Seq2[*ballastv1.Account, error], error) {
	if b.flags.options.ByEventTime {
		return b.accountsByEventTime(ctx, ledger)
	}
	source := b.flags.source
	books, err := openBooks(ctx, b.a, b.c, source, func(ctx context.Context, r booksRequest) (*client.Books[*ballastv1.Account], error) {
		return b.c.ExportAccounts(ctx, r.endpoint, &ballastv1.ExportAccountsRequest{
			LeastIndex: r.least, FromLeader: r.fromLeader, Ledger: ledger,
		})
	})
	if err != nil {
		return nil, nil, err
	}
	return books.Head, books.Rows(), nil
}

// hasAccount reports whether the ledger has an account.
func (b *ourBooks) hasAccount(ctx context.Context, name string) (bool, error) {
	if !importer.IsAccount(name) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, b.a.Timeout)
	defer cancel()
	account, err := b.c.Account(ctx, name)
	if errors.Is(err, client.ErrUnknownAccount) {
		return false, nil
	}
	return account.GetLedger() == b.flags.options.Ledger, err
}

// accountsByEventTime returns the accounts with the balances that the member has added up.
func (b *ourBooks) accountsByEventTime(
	ctx context.Context, ledger string,
) (*ballastv1.BooksHead, iter.Seq2[*ballastv1.Account, error], error) {
	balances, err := openBalances(ctx, b.a, b.c, b.flags.source, b.flags.period, &ballastv1.ExportBalancesRequest{Ledger: ledger})
	if err != nil {
		return nil, nil, err
	}
	b.flags.warnings = report.Warnings(balances.Head, 0)
	return asBooksHead(balances.Head), func(yield func(*ballastv1.Account, error) bool) {
		for row, err := range balances.Rows() {
			if !yield(&ballastv1.Account{Id: row.GetAccount(), Posted: row.GetPosted(), Parent: row.GetParent()}, err) {
				return
			}
		}
	}, nil
}

// Entries implements reconcile.Ours.
func (b *ourBooks) Entries(ctx context.Context, ledger string, after, until uint64) iter.Seq2[*ballastv1.Entry, error] {
	return func(yield func(*ballastv1.Entry, error) bool) {
		source := b.flags.source
		books, err := openBooks(ctx, b.a, b.c, source, func(ctx context.Context, r booksRequest) (*client.Books[*ballastv1.Entry], error) {
			return b.c.ExportEntries(ctx, r.endpoint, &ballastv1.ExportEntriesRequest{
				LeastIndex: r.least, FromLeader: r.fromLeader, Ledger: ledger, AfterSequence: after, UntilSequence: until,
			})
		})
		if err == nil && books.Head.GetSequence() < until {
			books.Close()
			err = fmt.Errorf("%s has entries only up to %d, but entries up to %d are needed: run the command again, or leave out --stale",
				books.Head.GetMember(), books.Head.GetSequence(), until)
		}
		if err != nil {
			yield(nil, err)
			return
		}
		for entry, err := range books.Rows() {
			if !yield(entry, err) || err != nil {
				return
			}
		}
	}
}

// Statement implements reconcile.Ours.
func (b *ourBooks) Statement(ctx context.Context, account string, before uint64) iter.Seq2[*ballastv1.Entry, error] {
	options := []client.ReadOption{client.WithPageSize(100)}
	if b.flags.source.stale {
		options = append(options, client.Stale())
	}
	return b.c.Statement(ctx, account, before, options...)
}
