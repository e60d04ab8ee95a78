package money

import (
	"context"
	"fmt"
	"hash/crc32"

	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// ListHistory implements ballastv1.CustomerServiceServer.
func (s *Reports) ListHistory(ctx context.Context, r *ballastv1.ListHistoryRequest) (*ballastv1.ListHistoryResponse, error) {
	limit, failure := pageSize(r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	var page sums.History
	read := func(ctx context.Context, period sums.Period) (_ sums.Head, err error) {
		place, failure := historyPlace(r.GetPageToken(), period.Zone.String())
		if failure != nil {
			return sums.Head{}, failure
		}
		page, err = s.store.History(ctx, sums.HistoryQuery{Account: r.GetAccount(), Zone: period.Zone, Place: place, Limit: limit})
		return page.Head, err
	}
	const advice = "ask for fewer rows, for the history of one subaccount, or for the account's statement"
	shown, seen, err := s.walkWithAdvice(ctx, historyRequest{r}, advice, read)
	if err != nil {
		return nil, err
	}
	response := &ballastv1.ListHistoryResponse{
		NextPageToken: historyToken(page.Next, shown.GetTimezone()), Truncated: page.Truncated,
		Ledger: page.Ledger.Name, Asset: page.Ledger.Asset, Scale: uint32(page.Ledger.Scale), State: seen,
	}
	for i := range page.Rows {
		response.Rows = append(response.Rows, historyRowProto(&page.Rows[i]))
	}
	return response, nil
}

// historyRequest is a usageRequest whose period is all time.
type historyRequest struct{ *ballastv1.ListHistoryRequest }

// GetPeriod implements usageRequest.
func (r historyRequest) GetPeriod() *ballastv1.Period {
	return &ballastv1.Period{Timezone: r.GetTimezone()}
}

// historyTokenForm has a place, and the checksum of the time zone's name. With other days, a later
// page would count some charges twice, or not at all.
const historyTokenForm = "h%d.%d.%x"

func historyToken(place sums.HistoryPlace, zone string) string {
	if place == (sums.HistoryPlace{}) {
		return ""
	}
	return fmt.Sprintf(historyTokenForm, place.Top, place.First, crc32.ChecksumIEEE([]byte(zone)))
}

func historyPlace(token, zone string) (place sums.HistoryPlace, _ *outcome.Failure) {
	if token == "" {
		return place, nil
	}
	_, err := fmt.Sscanf(token, historyTokenForm, &place.Top, &place.First, new(uint32))
	if err != nil || place.First == 0 || place.First > place.Top {
		return place, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(token))
	}
	if token != historyToken(place, zone) {
		return place, outcome.Invalid("page_token: the previous page had another time zone than %s: send the same timezone for every page", zone)
	}
	return place, nil
}

func historyRowProto(row *sums.HistoryRow) *ballastv1.HistoryRow {
	p := &ballastv1.HistoryRow{
		Kind: ballastv1.HistoryKind(row.Kind), Date: row.Date, Time: row.Time, Amount: row.Amount, Reference: row.Reference,
		Count: row.Count, Spender: unlessZero(row.Spender),
	}
	if row.Origin != 0 {
		p.Origin = new(ballastv1.CreditOrigin(row.Origin))
	}
	if row.Price != 0 {
		p.Price, p.Currency = new(row.Price), unlessZero(row.Currency)
	}
	return p
}
