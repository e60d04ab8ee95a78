package console

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// monthsOffered is how many months the list of periods has.
const monthsOffered = 24

// books is the content of the page about the books: one ledger over a day or a month.
type books struct {
	calendar
	Ledgers []*ballastv1.Ledger
	Ledger  *ballastv1.Ledger
	Period  period.Period
	// ZoneName is the time zone as the user wrote it.
	ZoneName    string
	ByEventTime bool
	// Problem says why the page has no figures.
	Problem string
	// OnStandby means that another cluster or system has the ledger's true figures.
	OnStandby bool
	*figures
	// OfRevenue means that the page has Revenue in place of the figures.
	OfRevenue bool
	Revenue   *revenue
}

// readChoice reads which books the address asks for.
func (v *pageRequest) readChoice() (_ *books, err error) {
	page := &books{
		calendar: v.calendar, Period: period.MonthOf(v.Now), ZoneName: cmp.Or(v.r.FormValue("zone"), v.Zone()),
		ByEventTime: v.r.FormValue("by") == report.ByEventTime, OfRevenue: v.r.FormValue("view") == revenueView,
	}
	if page.Ledgers, err = v.client.Ledgers(v.ctx, v.read()...); err != nil || len(page.Ledgers) == 0 {
		return page, err
	}
	name := cmp.Or(v.r.FormValue("ledger"), page.Ledgers[0].GetName())
	chosen := slices.IndexFunc(page.Ledgers, func(l *ballastv1.Ledger) bool { return l.GetName() == name })
	if page.Ledger = page.Ledgers[max(chosen, 0)]; chosen < 0 {
		page.Problem = "There is no ledger " + strconv.Quote(name) + ". Choose one from the list."
	}
	page.Problem = cmp.Or(v.ZoneProblem, page.Problem)
	if at := cmp.Or(v.r.FormValue("at"), v.r.FormValue("month")); at != "" {
		if named, err := period.Parse(at, v.Now.Location()); err == nil {
			page.Period = named
		} else {
			page.Problem = capitalized(err.Error()) + "."
		}
	}
	return page, nil
}

// books shows what a ledger's balances were, and what changed them.
func (v *pageRequest) books() error {
	page, err := v.readChoice()
	if err != nil {
		return err
	}
	if page.Ledger != nil && page.Problem == "" {
		if err := v.readStandby(page.Ledger.GetName()); err != nil {
			return err
		}
		page.OnStandby = len(v.standby) > 0
		if page.OfRevenue {
			page.Revenue, err = v.readRevenue(page)
		} else {
			page.figures, err = v.readFigures(page)
		}
		if errors.Is(err, client.ErrExpired) {
			page.Problem = whyNoSums(err)
		} else if err != nil {
			return err
		}
	}
	return v.render(http.StatusOK, "books", "Books", page)
}

// workbook sends the workbook of ballast report.
func (v *pageRequest) workbook() error {
	const mediaType = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
	labels, err := v.labelColumns()
	if err != nil {
		return err
	}
	return v.sendFile("workbook", ".xlsx", mediaType, func(page *books, to io.Writer) error {
		return report.Download(v.ctx, v.client, to, page.Ledger.GetName(), page.wirePeriod(), labels...)
	})
}

// sendFile sends a file about the books that the address asks for.
func (v *pageRequest) sendFile(what, suffix, mediaType string, write func(*books, io.Writer) error) error {
	page, err := v.readChoice()
	if err != nil {
		return err
	}
	if page.Ledger == nil || page.Problem != "" {
		return &noticeError{http.StatusBadRequest, notice{
			Title: "There is no such " + what, Text: cmp.Or(page.Problem, "There are no ledgers yet."), Open: "Open the books", To: booksPath,
		}}
	}
	if err := v.readStandby(page.Ledger.GetName()); err != nil {
		return err
	}
	file := &download{to: v.w, name: v.fileName(page.Ledger.GetName() + "-" + page.At() + suffix), mediaType: mediaType}
	err = file.end(write(page, file))
	if errors.Is(err, client.ErrExpired) {
		return &noticeError{http.StatusConflict, notice{Title: "There is no such " + what, Text: whyNoSums(err)}}
	}
	return err
}

const csvType = "text/csv; charset=utf-8"

// download sets the headers of a file at the first write. Until then an error can be a page.
type download struct {
	to              http.ResponseWriter
	name, mediaType string
	begun           bool
}

func (d *download) Write(p []byte) (int, error) {
	if !d.begun {
		d.to.Header().Set("Content-Type", d.mediaType)
		d.to.Header().Set("Content-Disposition", "attachment; filename="+strconv.Quote(d.name))
		d.begun = true
	}
	return d.to.Write(p)
}

// end returns the error of the file's writer, if it can still be shown as a page.
func (d *download) end(err error) error {
	if err != nil && d.begun {
		panic(http.ErrAbortHandler) // the browser must not keep a part of the file as if it were whole
	}
	return err
}

func (b *books) wirePeriod() *ballastv1.Period {
	p := wirePeriod(b.Period)
	if b.ByEventTime {
		p.By = ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME
	}
	return p
}

// address returns the address of the same books for another day or month.
func (b *books) address(path, at string) string {
	if b.OfRevenue && path == booksPath {
		return b.addressOf(revenueView, path, at)
	}
	return b.addressOf("", path, at)
}

func (b *books) addressOf(view, path, at string) string {
	by := ""
	if b.ByEventTime {
		by = report.ByEventTime
	}
	return address(path, "ledger", b.Ledger.GetName(), "at", at, "zone", b.Zone(), "by", by, "view", view)
}

// At returns the period as addresses have it.
func (b *books) At() string { return b.named(b.Period.From) }

// named returns the day or month of an instant, whichever the page shows.
func (b *books) named(t time.Time) string {
	if b.Period.IsDay() {
		return t.Format(time.DateOnly)
	}
	return t.Format(period.MonthOnly)
}

// Previous returns the address of the period before.
func (b *books) Previous() string { return b.address(booksPath, b.named(b.Period.From.Add(-1))) }

// Next returns the address of the period after.
func (b *books) Next() string { return b.address(booksPath, b.named(b.Period.Until)) }

// Download returns the address of the workbook.
func (b *books) Download() string { return b.address(workbookPath, b.At()) }

// Extent returns the period with its time zone and its instants.
func (b *books) Extent() string {
	return b.Period.Name() + " in " + b.Zone() + " (" + b.Period.Instants() + ")"
}

// Ahead reports whether the period has not begun.
func (b *books) Ahead() bool { return b.Period.From.After(b.Now) }

// Running reports whether the present lies in the period.
func (b *books) Running() bool { return b.Period.Contains(b.Now) }

// choice is an entry of the list of periods.
type choice struct{ Value, Name string }

// lastMonths returns the months to choose from, the present one first.
func lastMonths(now time.Time) (list []choice) {
	for month := period.MonthOf(now); len(list) < monthsOffered; month = period.MonthOf(month.From.Add(-1)) {
		list = append(list, choice{month.From.Format(period.MonthOnly), month.Name()})
	}
	return list
}

// Periods returns the last months, and the period of the page.
func (b *books) Periods() []choice {
	list := lastMonths(b.Now)
	if shown := (choice{b.At(), b.Period.Name()}); !slices.Contains(list, shown) {
		list = slices.Insert(list, 0, shown)
	}
	return list
}
