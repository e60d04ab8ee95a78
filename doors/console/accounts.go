package console

import (
	"context"
	"errors"
	"io"
	"maps"
	"math/big"
	"net/http"
	"net/url"
	"slices"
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
	// pagesBack is how many earlier pages an address remembers, because a page token only leads on.
	pagesBack = 20
	// ledgersSummed is up to how many ledgers a list has a sum for each.
	ledgersSummed = 8
)

// accountList is the content of the first page: the selected accounts, or their largest spenders.
type accountList struct {
	calendar
	selection
	Accounts []*ballastv1.Account
	// Total counts the accounts of all pages. It is 0 if they could not be counted.
	Total uint64
	// Balances has their sum for each ledger. It is empty if that is not known.
	Balances []*ballastv1.TotalBalance
	// The addresses of other pages. Each is empty if there is no such page.
	First, Previous, Next string
	// Limited means that the session cannot list all ledgers at once, so the first was chosen.
	Limited bool
	Ranking *ranking
}

// showList serves the first page, which read fills.
func (v *pageRequest) showList(read func(*accountList) error) (err error) {
	page := &accountList{calendar: v.calendar}
	if !slices.ContainsFunc(listFields, v.r.Form.Has) {
		maps.Copy(v.r.Form, openCustomers)
	}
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

// readAccounts reads a page of the selection.
func (v *pageRequest) readAccounts(page *accountList) error {
	answer := &ballastv1.ListAccountsResponse{}
	request := &ballastv1.ListAccountsRequest{
		Ledger: page.Fields.Get("ledger"), Filter: page.filter,
		PageSize: accountsShown, PageToken: v.r.FormValue("page"), Consistency: ballastv1.Consistency_CONSISTENCY_STALE,
	}
	err := v.client.Read(v.ctx, ballastv1.MoneyService_ListAccounts_FullMethodName, request, answer)
	if denied(err) && request.GetLedger() == "" {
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
	v.noteState(answer.GetState())
	page.Accounts = answer.GetAccounts()
	v.warnOfStandby(page.selectedLedgers()...)
	page.linkPages(v.r.Form["page"], answer.GetNextPageToken())
	if page.First == "" && page.Next == "" {
		page.addUp()
	} else {
		v.readTotals(page, request)
	}
	return nil
}

// addUp finds the totals of a list that has only one page, which saves a look at every account.
func (page *accountList) addUp() {
	page.Total = uint64(len(page.Accounts))
	for _, l := range page.Ledgers {
		sum, found := new(big.Int), false
		for _, a := range page.Accounts {
			if a.GetLedger() == l.GetName() {
				sum, found = sum.Add(sum, big.NewInt(a.GetPosted())), true
			}
		}
		if found && sum.IsInt64() {
			page.Balances = append(page.Balances, &ballastv1.TotalBalance{Ledger: l.GetName(), Scale: l.GetScale(), Posted: sum.Int64()})
		}
	}
}

// linkPages takes the tokens of this page and of those before it, this page's first. An empty token
// is that of the first page.
func (page *accountList) linkPages(tokens []string, next string) {
	s := selection{Fields: maps.Clone(page.Fields)}
	s.Fields.Set("status", s.Fields.Get("status")) // even an empty one keeps openCustomers away
	if len(tokens) == 0 {
		tokens = []string{""}
	}
	if tokens[0] != "" {
		page.First = s.replacing("page", nil)
	}
	if len(tokens) > 1 {
		page.Previous = s.replacing("page", tokens[1:])
	}
	if next != "" {
		page.Next = s.replacing("page", append([]string{next}, tokens[:min(len(tokens), pagesBack)]...))
	}
}

// readTotals counts and adds up the accounts of all pages. The list is of use without that.
func (v *pageRequest) readTotals(page *accountList, request *ballastv1.ListAccountsRequest) {
	ctx, cancel := context.WithTimeout(v.ctx, scanTime)
	defer cancel()
	ledgers := page.Ledgers
	if request.GetLedger() != "" || len(ledgers) > ledgersSummed {
		ledgers = []*ballastv1.Ledger{{Name: request.GetLedger()}}
	}
	request.PageSize, request.Count = 1, new(true)
	for _, l := range ledgers {
		answer := &ballastv1.ListAccountsResponse{}
		request.Ledger = l.GetName()
		if err := v.client.Read(ctx, ballastv1.MoneyService_ListAccounts_FullMethodName, request, answer); err != nil {
			v.omit("The number of accounts and their total balance", err)
			page.Total, page.Balances = 0, nil
			return
		}
		page.Total += answer.GetTotal()
		if sum := answer.GetTotalBalance(); sum != nil {
			page.Balances = append(page.Balances, sum)
		}
	}
}

// accountTable is the table of some accounts.
type accountTable struct {
	calendar
	Accounts []*ballastv1.Account
	// Within is the selection that a click on a label narrows, or nil.
	Within url.Values
	// Decimals is the most that an amount has. Expiring means that the accounts have expiring
	// credit.
	Decimals int
	Expiring bool
}

// AccountTable returns the table of some accounts.
func (c calendar) AccountTable(accounts []*ballastv1.Account, within url.Values) accountTable {
	t := accountTable{calendar: c, Accounts: accounts, Within: within}
	for _, a := range accounts {
		for _, units := range []int64{a.GetPosted(), a.GetAvailable(), a.GetExpiring()} {
			t.Decimals = max(t.Decimals, decimals(amountText(units, a.GetScale())))
		}
		t.Expiring = t.Expiring || a.Expiring != nil
	}
	return t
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
	extras := exporter.Extras{Expiring: s.Fields.Has("expires_before")}
	if extras.Labels, err = v.labelColumns(); err != nil {
		return err
	}
	if err := v.readStandby(s.selectedLedgers()...); err != nil {
		return err
	}
	accounts, err := v.exportAccounts(&ballastv1.ExportAccountsRequest{Ledger: s.Fields.Get("ledger"), Filter: s.filter})
	if problem := whyInvalid(err); problem != "" {
		return &noticeError{http.StatusConflict, notice{Title: "This list cannot be downloaded", Text: capitalized(problem) + "."}}
	} else if err != nil {
		return err
	}
	defer accounts.Close()
	file := &download{to: v.w, name: v.fileName("accounts-" + v.Now.Format(time.DateOnly) + ".csv"), mediaType: csvType}
	return file.end(v.writeAccounts(file, extras, accounts))
}

func (v *pageRequest) writeAccounts(to io.Writer, extras exporter.Extras, accounts *client.Books[*ballastv1.Account]) error {
	if _, err := io.WriteString(to, byteOrderMark); err != nil {
		return err
	}
	rows, err := extras.Accounts(to, exporter.CSV)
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
	rows.Standby = v.standby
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
