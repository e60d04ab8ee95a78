package postgrestests

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// row returns the first call in the row of a step, in the guide's tables of on_ballast.
func (s *shop) row(step string) string {
	s.t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", guide))
	testcheck.Must(s.t, err)
	_, rest, found := strings.Cut(string(page), "\n| "+step+" | `")
	if !found {
		s.t.Fatalf("the guide lacks the step %q", step)
	}
	call, _, _ := strings.Cut(rest, "`")
	return call
}

func TestANewCustomerNeverGetsTheAccountOfAnother(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.do("CREATE SEQUENCE ids START 2", "GRANT USAGE ON SEQUENCE ids TO app")
	s.step(switchCommand, "Ballast serves")
	restore := s.backUp()
	signUp := `
def sign_up(request, account=None):
    account = account or db.execute("SELECT nextval('ids')::text").fetchone()[0]
    in_both(db, lambda: db.execute("INSERT INTO wallets VALUES (%s::int, 0) ON CONFLICT DO NOTHING", (account,)),
        lambda: ` + s.row("a customer signs up") + ")\n"
	s.python(signUp + `sign_up("anna"); sign_up("anna", "2"); credit_in_ballast(client, "2", 900, "pi-anna", None)`)
	restore()
	s.python(signUp + `for attempt in 1, 2:
    with suppress(ballast.AccountExistsError):
        sign_up("ben")
        break`)
	s.wantSQL("SELECT string_agg(id::text, ' ' ORDER BY id) FROM wallets", "1 3")
}

func TestTheCallsForKeysAndAutoRecharge(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	policy := s.row("auto-recharge is set")
	s.python(strings.Join([]string{
		`account, key, request, cap, below, amount, card = "1", "key-1", "first", "7.00", "10.00", "50.00", "card-7"`,
		s.row("a key is made"), s.row("a budget is set"), policy, s.row("auto-recharge is switched off"),
		strings.Replace(policy, "merge", "replace", 1),
	}, "\n"))
	s.run("ballast account budget key-1", 0, "can spend 7.00")
	s.run("ballast topup policy 1", 0, "card-7")
}

func TestADisputeThatPostgresHasBookedInFullIsDoneBefore(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.dispute("dp-1", 1, 5000)
	s.step(switchCommand, "Ballast serves")
	s.python(`payment, disputed, amount, refund, charge = "old-1", "50.00", "50.00", "dp-1", "ch-1"
for dispute, answer in ("dp-1", ballast.ConflictError), ("another", ballast.NotAPaymentError):
    with suppress(answer):
        ` + s.row("a payment is disputed") + `
        sys.exit("booked again")
with suppress(ballast.ConflictError):
    ` + s.row("you refund a payment") + `
    sys.exit("booked again")`)
	s.wantEqual()
}

func TestTheStripeRecipeCountsWhatTheGuideHasBooked(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.addAutoRecharge("(1)")
	s.step(switchCommand, "Ballast serves")
	s.topUp(1, "pi-1")
	recipe, err := filepath.Abs("../../examples/stripe-python")
	testcheck.Must(t, err)
	s.python(strings.Join([]string{
		`sys.path.append("` + recipe + `"); import returns`,
		`payment, amount, refund, charge, disputed, dispute = "pi-1", Decimal(3), "re-1", "ch-1", Decimal(20), "dp-1"`,
		s.row("you refund a payment"), s.row("a payment is disputed"),
		`top_up = client.get_top_up(client.get_entry(entry_of(payment)).top_up.id)`,
		`returns.take_back([top_up], amount, charge, returns.as_reversal)`,
		`returns.take_back([top_up], disputed, dispute, returns.as_dispute)`,
		`assert client.get_account("1").posted == 32, client.get_account("1").posted`,
		s.row("you win a dispute that Ballast has booked"), `returns.give_back(dispute)`,
	}, "\n"))
	s.step(backCommand, "PostgreSQL serves")
	s.wantSQL(balancesSQL, "5200")
}
