package console

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/accountfilter"
	"github.com/ballastdb/ballast/views/report"
)

// maxRanked is the most rows that a member puts into a ranking.
const maxRanked = 1000

// ranking has the selected accounts that spent the most in a period.
type ranking struct {
	// Books has the ledger and the period.
	Books    *books
	Spenders []spender
	// Decimals is the most that an amount has.
	Decimals int
	// Total is what all selected customers spent, in minor units.
	Total int64
	// Keys counts the accounts that are selected without their customers, and spent KeysSpent.
	Keys      uint64
	KeysSpent int64
	Warnings  []string
	// Limit is set if the address asks for more rows than a ranking can have.
	Limit int
}

// spender is a row of a ranking. Spent is in minor units, and Share is its percentage of the first
// row's.
type spender struct {
	Account      *ballastv1.Account
	Place, Share int
	Spent        int64
}

// Unlisted returns what the selected customers without a row have spent, in minor units.
func (r *ranking) Unlisted() int64 {
	rest := r.Total
	for _, s := range r.Spenders {
		rest -= s.Spent
	}
	return rest
}

func spent(sums *ballastv1.Sums) int64 { return sums.GetUsed() - sums.GetRefunded() }

// spenders serves the first page with a ranking.
func (v *pageRequest) spenders() error {
	if day := v.r.FormValue("day"); day != "" { // the form has this field beside its list of months
		v.r.Form.Set("at", day)
	}
	return v.showList(func(page *accountList) error {
		chosen, err := v.readChoice()
		if err != nil || chosen.Ledger == nil {
			return err
		}
		page.Ranking, page.Problem = &ranking{Books: chosen}, chosen.Problem
		top, _ := strconv.ParseUint(page.Fields.Get("top"), 10, 32)
		if top == 0 {
			page.Problem = fmt.Sprintf("%q is not a number of accounts. Write it like 50.", page.Fields.Get("top"))
		}
		if page.Problem != "" {
			return nil
		}
		if top > maxRanked {
			top, page.Ranking.Limit = maxRanked, maxRanked
		}
		v.warnOfStandby(chosen.Ledger.GetName())
		err = v.readRanking(page.Ranking, &ballastv1.ExportReportRequest{
			Ledger: chosen.Ledger.GetName(), Period: chosen.wirePeriod(), Filter: page.filter, Top: uint32(top),
		})
		if errors.Is(err, client.ErrExpired) {
			page.Problem = whyNoSums(err)
			return nil
		}
		return err
	})
}

func (v *pageRequest) readRanking(r *ranking, request *ballastv1.ExportReportRequest) error {
	stream, err := v.client.ExportReport(v.ctx, "", request)
	if err != nil {
		return err
	}
	defer stream.Close()
	accountfilter.LimitFinal(stream.Head, request.GetFilter())
	var ids []string
	for row, err := range stream.Rows() {
		if err != nil {
			return err
		}
		r.Decimals = max(r.Decimals, decimals(amountText(spent(row.GetSums()), stream.Head.GetScale())))
		ids = append(ids, row.GetAccount())
		r.Spenders = append(r.Spenders, spender{Place: len(ids), Spent: spent(row.GetSums())})
	}
	r.Total, r.Warnings = spent(stream.Totals.GetSums()), report.Warnings(stream.Head, stream.Totals.GetUnknownCodes())
	r.Keys, r.KeysSpent = stream.Totals.GetChildrenLeftOut(), stream.Totals.GetSpentLeftOut()
	if len(ids) == 0 {
		return nil
	}
	answer, err := v.client.Accounts(v.ctx, ids) // the leader knows all that the report has
	for i, account := range answer.GetAccounts() {
		r.Spenders[i].Account, r.Spenders[i].Share = account, share(r.Spenders[i].Spent, r.Spenders[0].Spent)
	}
	return err
}

// Spenders returns the address of the period's ranking.
func (b *books) Spenders() string {
	return b.addressOf("", customerPath, b.At()) + "&top=" + strconv.Itoa(accountsShown)
}
