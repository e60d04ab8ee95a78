package money_test

import (
	"fmt"
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// A page reads as many bytes with many older entries as with few, and a late page reads no newer
// days. BALLAST_OLDER_ENTRIES=1000000 tries a longer history.
func TestHistoryPageReadsOnlyItsDaysInBulk(t *testing.T) {
	long.Sweep(t)
	older := 50_000
	_, _ = fmt.Sscan(os.Getenv("BALLAST_OLDER_ENTRIES"), &older)
	few, many := bytesOfHistoryPages(t, 1000), bytesOfHistoryPages(t, older)
	t.Logf("bytes read by each page: %v with 1000 older entries, %v with %d", few, many, older)
	// The journal is read in blocks, so the figure depends on where a day begins.
	const day, blocks = 70_000, 3 * 64 << 10
	if most := slices.Max(many[:]); most > day+blocks {
		t.Errorf("a page reads %d bytes, and its day has about %d", most, day)
	}
}

// bytesOfHistoryPages makes five days of 1,000 charges in four runs each, after some older charges.
// It returns how many bytes the page of each day reads.
func bytesOfHistoryPages(t *testing.T, older int) (read [5]uint64) {
	t.Helper()
	r := reportingOf(t, servertest.NewForBulk(t), sums.Config{})
	r.Open(t, "ann")
	r.apply(t, fakes.Credit("pay", "ann", math.MaxInt32))
	calls := 0
	chargeForADay := func(n int) {
		ops := make([]*ballastv1.Operation, n)
		for i := range ops {
			calls++
			ops[i] = r.Stamped(withReference(fmt.Sprint("run-", i%4), fakes.Debit(fmt.Sprintf("call-%07d", calls), "ann", 1)))
		}
		applied(r.Member, t, ops...)
		r.Pass(t, 24*time.Hour)
	}
	chargeForADay(older)
	for range read {
		chargeForADay(1000)
	}
	q := &ballastv1.ListHistoryRequest{Account: "ann", PageSize: 4}
	for i := range read {
		var page *ballastv1.ListHistoryResponse
		read[i] = math.MaxUint64
		for range 5 { // other goroutines may read too, so the cheapest try counts
			before := processReadBytes(t)
			page = r.historyPage(t, q)
			read[i] = min(read[i], processReadBytes(t)-before)
		}
		if rows := page.GetRows(); len(rows) != 4 || rows[3].GetCount() != 250 {
			t.Fatalf("page %d: %v", i+1, page)
		}
		q.PageToken = page.GetNextPageToken()
	}
	return read
}
