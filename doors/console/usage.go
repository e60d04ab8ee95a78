package console

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

const (
	// usageTime limits the wait for the recent days, so that the rest of the page comes without
	// them.
	usageTime = 4 * time.Second
	// longestChart is the longest period that has charts, which draw every day.
	longestChart = 400 * 24 * time.Hour
)

// usage is the part of the customer's page with the sums and the charts.
type usage struct {
	Sums *ballastv1.Sums
	// Balance is nil for an account with a parent. Both are nil if the period is too long.
	Balance, Used *chart
	// Children has what each account below has used, in minor units.
	Children map[string]int64
	// Spenders are the accounts at any depth below that spent the most. It is empty if Children
	// tell the same.
	Spenders []*ballastv1.Spender
	// Breakdown is nil unless the user has asked for one, or has chosen dates.
	Breakdown *breakdown
	Warnings  []string
	// Problem says why there are no sums.
	Problem string
}

func (v *pageRequest) readUsage(page *customer) *usage {
	u, f := &usage{Children: map[string]int64{}}, page.Filter
	if f.BadDays {
		u.Problem = f.Problem
		return u
	}
	limit := usageTime
	if f.Dated() {
		limit = searchTime
	}
	ctx, cancel := context.WithTimeout(v.ctx, limit)
	defer cancel()
	summed := f.summed()
	answer, err := v.client.Usage(ctx, f.account, summed.wirePeriod(), v.read()...)
	if err != nil {
		u.Problem = whyNoSums(err)
		return u
	}
	u.Sums = answer.GetSums()
	if f.ByEventTime || answer.GetUnknownCodes() > 0 {
		u.Warnings = report.Warnings(answer.GetHead(), answer.GetUnknownCodes())
	}
	if charted := summed.charted(answer.GetDays()); charted.Until.Sub(charted.From) <= longestChart {
		u.draw(page, charted, answer)
	}
	for _, child := range answer.GetChildren() {
		u.Children[child.GetAccount()] = child.GetSums().GetUsed()
	}
	if len(u.Children) > 0 {
		u.Spenders = v.topSpenders(ctx, page, summed.wirePeriod())
	}
	u.Breakdown = v.readBreakdown(f, answer)
	return u
}

func (u *usage) draw(page *customer, charted period.Period, answer *ballastv1.GetUsageResponse) {
	f := page.Filter
	data := chartData{days: daysOf(charted, answer.GetDays()), scale: page.Account.GetScale(), link: func(date string) string {
		return filter{account: f.account, Zone: f.Zone, From: date, To: date, ByEventTime: f.ByEventTime}.address()
	}}
	u.Used = data.usageChart(answer.GetCodes())
	if page.Account.GetParent() == "" {
		data.days = slices.DeleteFunc(data.days, func(day chartDay) bool {
			return day.sums == nil && day.From.After(page.Now) && day.From.After(charted.From)
		})
		u.Balance = data.balanceChart(u.Sums.GetOpening())
	}
}

// spendersShown limits the ranking of the accounts below one.
const spendersShown = 10

func (v *pageRequest) topSpenders(ctx context.Context, page *customer, shown *ballastv1.Period) (top []*ballastv1.Spender) {
	id := page.Account.GetId()
	for spender, err := range v.client.ListSpenders(ctx, id, shown, v.read(client.WithPageSize(spendersShown))...) {
		if err != nil {
			v.omit("The accounts that spent the most", err)
			return nil
		}
		if top = append(top, spender); len(top) == spendersShown {
			break
		}
	}
	if page.MoreChildren == "" && !slices.ContainsFunc(top, func(s *ballastv1.Spender) bool { return s.GetParent() != id }) {
		return nil
	}
	return top
}

func wirePeriod(p period.Period) *ballastv1.Period {
	return &ballastv1.Period{From: p.From.UnixNano(), Until: p.Until.UnixNano(), Timezone: p.From.Location().String()}
}

// whyNoSums explains why a period could not be added up.
func whyNoSums(err error) string {
	switch {
	case errors.Is(err, client.ErrExpired):
		return "Entries of this period have expired, so it cannot be added up. Choose a later or a shorter period."
	case errors.Is(err, client.ErrReadTooLong):
		return "This period could not be added up in time. Choose a shorter or a more recent period."
	case whyInvalid(err) != "":
		return "This period could not be added up: " + strings.TrimPrefix(whyInvalid(err), "period: ") + "."
	}
	return "This period could not be added up: " + why(err) + ". Reload the page in a moment."
}
