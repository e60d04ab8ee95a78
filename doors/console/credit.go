package console

import (
	"cmp"
	"html/template"
	"iter"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/quantity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// credit is the part of the customer's page about grants, allowances and budgets.
type credit struct {
	// Grants have money left, held or still to come, in the order in which they are spent.
	Grants []*ballastv1.GrantRecord
	// Allowances have a period that is running or follows.
	Allowances []allowance
	// Ancestors are the accounts above this one, the root first.
	Ancestors []*ballastv1.Account
	// Budgets are the caps of this account, then those of its ancestors.
	Budgets  []budget
	Children []*ballastv1.Account
	// MoreChildren is the address of the page with the next of them, if there are more.
	MoreChildren string
}

// budget is a cap with its use, in minor units.
type budget struct {
	Account string
	// Window is such as "a day", and Zone its time zone.
	Window, Zone string
	// Allowed is Limit plus Extra.
	Used, Limit, Extra, Allowed int64
	Alerts                      []uint32
	// Only has the codes that it counts. Empty: all.
	Only []string
	// ResetsAt is when the count starts again, in Unix nanoseconds; 0 for a rolling cap
	// and for a total cap.
	ResetsAt int64
	// TotalSince is when a total cap began to count; 0 for any other cap.
	TotalSince int64
}

// readCredit reads what the account has of these things.
func (v *pageRequest) readCredit(account *ballastv1.Account) (credit, error) {
	page := credit{Budgets: budgetsOf(account)}
	if account.GetSystem() {
		return page, nil
	}
	readMoney := v.readGrants
	if account.GetParent() != "" {
		readMoney = v.readAncestors
	}
	err := readMoney(&page, account.GetId())
	if err == nil {
		err = v.readChildren(&page, account.GetId())
	}
	return page, err
}

func (v *pageRequest) readGrants(page *credit, account string) error {
	for grant, err := range v.client.ListGrants(v.ctx, account, false, v.read()...) {
		if err != nil {
			return err
		}
		page.Grants = append(page.Grants, grant)
	}
	all, err := v.client.ListAllowances(v.ctx, account, v.read()...)
	for _, one := range all {
		if one.GetEndsAt() != 0 || one.GetRenewsAt() != 0 {
			page.Allowances = append(page.Allowances, allowance{one})
		}
	}
	return err
}

func (v *pageRequest) readAncestors(page *credit, account string) error {
	answer, err := v.client.GetBudget(v.ctx, account, v.read()...)
	if err != nil {
		return err
	}
	for _, level := range answer.GetLevels() {
		if level.GetId() != account {
			page.Ancestors, page.Budgets = slices.Insert(page.Ancestors, 0, level), append(page.Budgets, budgetsOf(level)...)
		}
	}
	return nil
}

func (v *pageRequest) readChildren(page *credit, account string) error {
	part, err := readPart(v, "children", func(options ...client.ReadOption) iter.Seq2[*ballastv1.Account, error] {
		return v.client.ListChildren(v.ctx, account, options...)
	})
	page.Children, page.MoreChildren = part.Items, part.Next
	return err
}

func budgetsOf(account *ballastv1.Account) (all []budget) {
	for _, list := range activity.CapLists(account) {
		for _, use := range list.GetCalendarCaps() {
			c := use.GetCap()
			one := budget{
				Account: account.GetId(), Only: list.GetOnly(), Window: "a " + c.GetPeriod(), Zone: c.GetTimezone(), ResetsAt: activity.ResetsAt(use),
				Used: use.GetUsed(), Limit: c.GetLimit(), Extra: use.GetExtra(), Allowed: activity.Allowed(use), Alerts: activity.AlertsOf(c),
			}
			if c.GetPeriod() == string(client.Total) {
				one.Window, one.TotalSince = "in total", use.GetStartedAt()
			}
			all = append(all, one)
		}
		for _, use := range list.GetCaps() {
			c := use.GetCap()
			all = append(all, budget{
				Account: account.GetId(), Only: list.GetOnly(), Window: "in any " + quantity.Duration(time.Duration(c.GetWindow())),
				Used: use.GetCounted(), Limit: c.GetLimit(), Allowed: c.GetLimit(),
			})
		}
	}
	return all
}

// Blocks reports whether the cap is 0, so that waiting brings no room.
func (b budget) Blocks() bool { return b.Allowed == 0 }

// hasZeroCap reports whether an account has a cap of 0 for all codes.
func hasZeroCap(account *ballastv1.Account) bool {
	return slices.ContainsFunc(budgetsOf(account), func(b budget) bool { return b.Blocks() && len(b.Only) == 0 })
}

// Full reports whether the cap leaves no room.
func (b budget) Full() bool { return b.Used >= b.Allowed }

// OutOfBudget reports whether a cap for all codes is used up. A cap of 0 has a tag of its own.
func (c credit) OutOfBudget() bool {
	return slices.ContainsFunc(c.Budgets, func(b budget) bool { return b.Full() && !b.Blocks() && len(b.Only) == 0 })
}

// Percent returns the share that is used. It is 100 only if there is no room.
func (b budget) Percent() int {
	if b.Full() {
		return 100
	}
	return min(99, share(b.Used, b.Allowed))
}

// Bar shows the use. It changes its colour at the first alert, and again when there is no room.
func (b budget) Bar() template.HTML {
	switch percent := b.Percent(); {
	case b.Full():
		return bar(percent, "bad")
	case len(b.Alerts) > 0 && percent >= int(b.Alerts[0]):
		return bar(percent, "warn")
	default:
		return bar(percent, "good")
	}
}

// BudgetsOf returns the caps of a child.
func (credit) BudgetsOf(account *ballastv1.Account) []budget { return budgetsOf(account) }

// Root returns the account that pays for one with a parent.
func (c credit) Root() *ballastv1.Account { return c.Ancestors[0] }

// allowance is an allowance with its present period.
type allowance struct {
	*ballastv1.GetAllowanceResponse
}

// Terms describes the allowance, without what its heading shows.
func (a allowance) Terms() string {
	terms := proto.CloneOf(a.GetAllowance())
	terms.Name, terms.Only, terms.Alerts = nil, nil, nil
	terms.Every = strings.Replace(terms.GetEvery(), "months", " months", 1)
	return activity.Style{Amount: amountText}.Allowance(terms, a.GetScale())
}

// Use returns what was spent of the period's credit.
func (a allowance) Use() budget {
	return budget{Used: a.GetSpent(), Allowed: a.GetCredit(), Alerts: a.GetAllowance().GetAlerts()}
}

// Warning says how long before its end a grant warns of that.
func (credit) Warning(g *ballastv1.GrantRecord) string {
	return quantity.Duration(time.Duration(g.GetWarn()))
}

// originNames names the grants whose ids no caller chose.
var originNames = map[ballastv1.GrantOrigin]string{
	ballastv1.GrantOrigin_GRANT_ORIGIN_ALLOWANCE: "allowance",
	ballastv1.GrantOrigin_GRANT_ORIGIN_ROLLOVER:  "rollover",
	ballastv1.GrantOrigin_GRANT_ORIGIN_TOP_UP:    "top-up",
}

// GrantName returns the id that a caller gave a grant, or else what made it.
func (credit) GrantName(g *ballastv1.GrantRecord) string {
	return cmp.Or(originNames[g.GetOrigin()], grantName(g.GetId())) + activity.Named(g.GetAllowance())
}

func grantName(id string) string {
	if opid.ConsoleAction.MatchString(id) {
		return "goodwill"
	}
	return id
}

// GrantBar shows how much of a grant is left.
func (credit) GrantBar(g *ballastv1.GrantRecord) template.HTML {
	return bar(share(g.GetLeft(), g.GetAmount()), "good")
}

// PartInWords describes a grant's share in an event, with the name that the list of grants has.
func (credit) PartInWords(part activity.Part) string {
	part.Amount = trimZeros(part.Amount)
	if name, ok := originNames[part.Source.Origin]; ok {
		return part.Naming("the " + name + activity.Named(part.Source.Allowance))
	}
	return part.Naming(cmp.Or(grantName(readable(part.Grant)), "a grant"))
}

// Plain returns what is available outside of grants and the overdraft, in minor units.
func (c *customer) Plain() int64 {
	return c.Account.GetPosted() - c.Account.GetHeld() - c.Account.GetGranted() - c.Account.GetRestricted()
}
