package console

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// usageTime limits the wait for the charts, so that the rest of the page comes without them.
const usageTime = 4 * time.Second

// chartLengths are the numbers of days that the charts can show. The second is the default.
var chartLengths = []int{7, 30, 90}

// usage is the part of the customer's page with the charts.
type usage struct {
	Days int
	Sums *ballastv1.Sums
	// Balance is nil for an account with a parent.
	Balance, Used *chart
	// Children has what each account below has used, in minor units.
	Children map[string]int64
	// Spenders are the accounts at any depth below that spent the most. It is empty if Children
	// tell the same.
	Spenders []*ballastv1.Spender
	// Problem says why there are no charts.
	Problem string
}

// Lengths returns the numbers of days to choose from.
func (*usage) Lengths() []int { return chartLengths }

func (v *pageRequest) readUsage(page *customer) *usage {
	u := &usage{Days: chartLengths[1], Children: map[string]int64{}}
	if days, _ := strconv.Atoi(v.r.FormValue("days")); slices.Contains(chartLengths, days) {
		u.Days = days
	}
	year, month, day := v.Now.Date()
	firstNoon := time.Date(year, month, day+1-u.Days, 12, 0, 0, 0, v.Now.Location())
	shown := period.Period{From: period.DayOf(firstNoon).From, Until: period.DayOf(v.Now).Until}
	ctx, cancel := context.WithTimeout(v.ctx, usageTime)
	defer cancel()
	answer, err := v.client.Usage(ctx, page.Account.GetId(), wirePeriod(shown), v.read()...)
	if err != nil {
		u.Problem = whyNoSums(err)
		return u
	}
	data := chartData{days: daysOf(shown, answer.GetDays()), scale: page.Account.GetScale(), link: func(date string) string {
		return filter{account: page.Account.GetId(), From: date, To: date, Zone: page.Filter.Zone}.address()
	}}
	u.Sums, u.Used = answer.GetSums(), data.usageChart(answer.GetCodes())
	if page.Account.GetParent() == "" {
		u.Balance = data.balanceChart(u.Sums.GetOpening())
	}
	for _, child := range answer.GetChildren() {
		u.Children[child.GetAccount()] = child.GetSums().GetUsed()
	}
	if len(u.Children) > 0 {
		u.Spenders = v.topSpenders(ctx, page, shown)
	}
	return u
}

// spendersShown limits the ranking of the accounts below one.
const spendersShown = 10

func (v *pageRequest) topSpenders(ctx context.Context, page *customer, shown period.Period) (top []*ballastv1.Spender) {
	id := page.Account.GetId()
	for spender, err := range v.client.ListSpenders(ctx, id, wirePeriod(shown), v.read(client.WithPageSize(spendersShown))...) {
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
	case errors.Is(err, errors.ErrUnsupported):
		return "The member that answered is too old to add up periods. Finish the upgrade of the cluster."
	}
	return "This period could not be added up: " + why(err) + ". Reload the page in a moment."
}
