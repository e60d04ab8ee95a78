package console

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/exporter"
)

const (
	// accountsShown is how many accounts the first page lists at a time.
	accountsShown = 50
	// scanTime limits a count or a search that looks at every account, so that the rest of the page
	// comes without it.
	scanTime = 4 * time.Second
)

// accountList is the content of the first page: the selected accounts, or their largest spenders.
type accountList struct {
	selection
	Accounts []*ballastv1.Account
	// Total counts the accounts of all pages. It is 0 if they could not be counted.
	Total uint64
	// Next is the address of the next page. Later means that this is not the first.
	Next  string
	Later bool
	// Limited means that the session cannot list all ledgers at once, so the first was chosen.
	Limited bool
	Ranking *ranking
}

// showList serves the first page, which read fills.
func (v *pageRequest) showList(read func(*accountList) error) (err error) {
	page := &accountList{}
	if page.selection, err = v.readSelection(); err == nil && page.Problem == "" {
		err = read(page)
	}
	if problem := whyInvalid(err); problem != "" {
		page.Problem = "This list cannot be shown: " + problem + "."
	} else if err != nil {
		return err
	}
	return v.render(http.StatusOK, "accounts", "Customers", page)
}

// readAccounts reads a page of the selection. It counts only if that page is not the whole list.
func (v *pageRequest) readAccounts(page *accountList) error {
	filter, answer := page.listFilter(), &ballastv1.ListAccountsResponse{}
	request := &ballastv1.ListAccountsRequest{
		Prefix: filter.Prefix, Ledger: filter.Ledger, Below: filter.Below, Filter: filter.Match,
		PageSize: accountsShown, PageToken: v.r.FormValue("page"), Consistency: ballastv1.Consistency_CONSISTENCY_STALE,
	}
	err := v.client.Read(v.ctx, ballastv1.MoneyService_ListAccounts_FullMethodName, request, answer)
	if denied(err) && filter.Ledger == "" {
		if len(page.Ledgers) == 0 {
			return nil
		}
		page.Limited = len(page.Ledgers) > 1
		page.chooseFirstLedger()
		return v.readAccounts(page)
	}
	if err != nil {
		return err
	}
	v.state = answer.GetState()
	page.Accounts = answer.GetAccounts()
	page.Later = request.GetPageToken() != ""
	if token := answer.GetNextPageToken(); token != "" {
		page.Next = page.With("page", token)
	}
	page.Total = uint64(len(page.Accounts))
	if page.Later || page.Next != "" {
		ctx, cancel := context.WithTimeout(v.ctx, scanTime)
		defer cancel()
		page.Total, _ = v.client.CountAccounts(ctx, filter, client.Stale()) // the list is of use without it
	}
	return nil
}

// byteOrderMark tells Excel that a CSV file is UTF-8.
const byteOrderMark = "\uFEFF"

// accountsFile sends the selected accounts as ballast export accounts writes them.
func (v *pageRequest) accountsFile() error {
	s, err := v.readSelection()
	if err != nil {
		return err
	}
	if s.Problem != "" {
		return &noticeError{http.StatusBadRequest, notice{Title: "There is no such list", Text: s.Problem}}
	}
	accounts, err := v.exportAccounts(&ballastv1.ExportAccountsRequest{Ledger: s.Fields.Get("ledger"), Filter: unlessEmpty(s.filter)})
	if problem := whyInvalid(err); problem != "" {
		return &noticeError{http.StatusConflict, notice{Title: "This list cannot be downloaded", Text: capitalized(problem) + "."}}
	} else if err != nil {
		return err
	}
	defer accounts.Close()
	file := &download{to: v.w, name: "accounts-" + v.Now.Format(time.DateOnly) + ".csv", mediaType: csvType}
	return file.end(writeAccounts(file, accounts))
}

func writeAccounts(to io.Writer, accounts *client.Books[*ballastv1.Account]) error {
	if _, err := io.WriteString(to, byteOrderMark); err != nil {
		return err
	}
	rows, err := exporter.Accounts(to, exporter.CSV)
	if err != nil {
		return err
	}
	for account, err := range accounts.Rows() {
		if err == nil {
			err = rows.Write(account)
		}
		if err != nil {
			return err
		}
	}
	return rows.End("accounts", accounts.Head, false)
}

// exportAccounts starts an export at the first member that is able to. The leader is asked last,
// because an export slows down its callers.
func (v *pageRequest) exportAccounts(request *ballastv1.ExportAccountsRequest) (accounts *client.Books[*ballastv1.Account], err error) {
	if request.LeastIndex, err = v.client.CommittedIndex(v.ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	members := v.client.Operator().StatusOfAll(ctx)
	err = errors.New("no member answers")
	for _, request.FromLeader = range []bool{false, true} {
		for _, m := range members {
			leads := m.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
			if m.Status == nil || leads != request.GetFromLeader() {
				continue
			}
			if accounts, err = v.client.ExportAccounts(v.ctx, m.Endpoint, request); err == nil {
				return accounts, nil
			}
		}
	}
	return nil, err
}
