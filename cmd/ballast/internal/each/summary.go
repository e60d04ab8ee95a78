package each

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
)

// sumNames has the sums in the order in which they are shown.
var sumNames = []string{sumGranted, sumPerPeriod, sumRevoked, sumCharge, sumRefund, sumTopUp}

// eachWords has the words for people. Any other name is shown with spaces.
var eachWords = map[string]string{
	sumGranted: "credit added at once", sumPerPeriod: "allowance for each", sumRevoked: "credit taken back",
	sumCharge: "price to charge", sumRefund: "money to refund", sumTopUp: "cards charged by top-ups",

	doneBefore: "done before by this run", otherValues: "done before by this run, but has other values", unchanged: "nothing to change",
	"allowance_off": "allowance is off", "account_closed": "closed", "has_parent": "has a parent, so no money of its own",
	"label_mismatch": "lacks a required label", "grant_ended": "grant has ended",
}

func eachInWords(name string) string {
	return cmp.Or(eachWords[name], strings.ReplaceAll(name, "_", " "))
}

// outcomeName returns an outcome as tables and reports have it.
func outcomeName(outcome string, preview bool) string {
	if preview && outcome == eachChanged {
		return "would change"
	}
	return outcome
}

// eachSummary counts the rows of a run or of its preview. It is also the JSON of ballast each.
type eachSummary struct {
	Run      string         `json:"run"`
	Preview  bool           `json:"preview"`
	Selected int            `json:"selected"`
	Changed  int            `json:"changed"`
	Skipped  int            `json:"skipped"`
	Refused  int            `json:"refused"`
	Unknown  int            `json:"unknown"`
	Reasons  []*eachReason  `json:"reasons"`
	Sums     []*eachSum     `json:"sums"`
	Changes  []*changeGroup `json:"changes,omitempty"`

	notes []*noteGroup
	// outside counts the rows that only the report has.
	outside int
	// hasEarlierSums means that accounts which were done before have amounts.
	hasEarlierSums bool
}

// eachReason counts the accounts that were not changed for one reason.
type eachReason struct {
	Outcome  string `json:"outcome"`
	Reason   string `json:"reason"`
	Accounts int    `json:"accounts"`
	// Example explains the first refusal.
	Example string `json:"example,omitempty"`
}

// eachSum adds up one kind of amount. Many accounts together can have more than 64 bits hold.
type eachSum struct {
	eachSumKey
	Accounts    int    `json:"accounts"`
	Amount      string `json:"amount"`
	AmountUnits string `json:"amount_units"`

	units big.Int
}

func (s *eachSummary) add(row *eachRow) {
	if row.Outside {
		s.outside++
		return
	}
	s.Selected++
	switch row.Outcome {
	case eachChanged:
		s.Changed++
	case eachSkipped:
		s.Skipped++
	case eachRefused:
		s.Refused++
	default:
		s.Unknown++
	}
	if row.Outcome != eachChanged {
		i := slices.IndexFunc(s.Reasons, func(r *eachReason) bool { return r.Outcome == row.Outcome && r.Reason == row.Reason })
		if i < 0 {
			i, s.Reasons = len(s.Reasons), append(s.Reasons, &eachReason{Outcome: row.Outcome, Reason: row.Reason, Example: row.Detail})
		}
		s.Reasons[i].Accounts++
		s.hasEarlierSums = s.hasEarlierSums || len(row.Amounts) > 0
		return
	}
	for _, change := range row.Terms {
		s.addChange(change, row.Account)
	}
	for _, one := range row.Amounts {
		i := slices.IndexFunc(s.Sums, func(sum *eachSum) bool { return sum.eachSumKey == one.Sum })
		if i < 0 {
			i, s.Sums = len(s.Sums), append(s.Sums, &eachSum{eachSumKey: one.Sum})
		}
		s.Sums[i].Accounts++
		s.Sums[i].units.Add(&s.Sums[i].units, big.NewInt(one.Units))
	}
}

// view sorts the summary, and formats its sums.
func (s *eachSummary) view() *eachSummary {
	s.Reasons, s.Sums = append([]*eachReason{}, s.Reasons...), append([]*eachSum{}, s.Sums...)
	slices.SortFunc(s.Reasons, func(a, b *eachReason) int {
		return cmp.Or(cmp.Compare(b.Outcome, a.Outcome), cmp.Compare(a.Reason, b.Reason))
	})
	slices.SortStableFunc(s.Sums, func(a, b *eachSum) int { return slices.Index(sumNames, a.What) - slices.Index(sumNames, b.What) })
	slices.SortStableFunc(s.Changes, func(a, b *changeGroup) int { return cmp.Or(cmp.Compare(a.Term, b.Term), b.Accounts-a.Accounts) })
	for _, sum := range s.Sums {
		one := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(sum.Scale)), nil)
		sum.Amount, sum.AmountUnits = new(big.Rat).SetFrac(&sum.units, one).FloatString(int(sum.Scale)), sum.units.String()
	}
	return s
}

func (s *eachSummary) grid() *render.Grid {
	hasSums := len(s.view().Sums) > 0
	g := &render.Grid{Columns: []render.Column{
		{Name: "outcome"}, {Name: "accounts", Right: true}, {Name: "amount", Right: true, Wide: !hasSums}, {Name: "in", Wide: !hasSums},
	}}
	g.Add(outcomeName(eachChanged, s.Preview), strconv.Itoa(s.Changed), "", "")
	for _, sum := range s.Sums {
		g.Add("  "+strings.TrimSpace(eachInWords(sum.What)+" "+sum.Every), strconv.Itoa(sum.Accounts),
			sum.Amount, cmp.Or(sum.Currency, sum.Ledger))
	}
	for _, r := range s.Reasons {
		g.Add(r.Outcome+": "+eachInWords(r.Reason), strconv.Itoa(r.Accounts), "", "")
	}
	return g
}

// explain says what the table has no room for.
func (s *eachSummary) explain(a *cli.App, isAllowance bool) {
	s.tellGroups(a)
	if s.hasEarlierSums && s.Changed > 0 {
		a.Note("The sums leave out the accounts that were done before. --report has the amounts of the whole run.")
	}
	for _, r := range s.Reasons {
		switch {
		case r.Example != "":
			a.Note("The first refusal for %s: %s.", eachInWords(r.Reason), r.Example)
			a.Note("See %s", opinfo.RefusalPage(r.Reason))
		case r.Reason == otherValues:
			a.Note("A run changes an account only once. To set other values, use a new --id.")
		}
	}
	if s.outside > 0 {
		a.Note("The report also has %s outside the selection, done before by this run. Do not charge an operation twice.",
			render.Count(s.outside, "account", "accounts"))
	}
	if s.Selected == 0 {
		a.Note("No account is selected.")
	}
	for _, sum := range s.Sums {
		if s.Preview && isAllowance && sum.What == sumGranted {
			a.Note("This grants %s at once, and not only from the next period on. A new allowance and a new schedule begin with a "+
				"grant, and --now and --prorate add to the present period.", sum.Amount)
		}
	}
}
