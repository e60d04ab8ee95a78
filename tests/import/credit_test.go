package importtest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// startWithClock starts one member whose clock stands at the start of the history.
func startWithClock(t *testing.T) (*devCluster, *client.Client) {
	t.Helper()
	dev := startDev(t, oneNode, "--clock", credittest.Start.Format(time.RFC3339))
	c, err := client.New(strings.Split(dev.endpoints, ","), client.WithTimeout(patience))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return dev, c
}

// says expects an exit code, and each text in the output. Line ends and spaces do not count.
func (c *devCluster) says(t *testing.T, code int, command string, texts ...string) string {
	t.Helper()
	run := c.begin(strings.Fields(command)...)
	got := run.exit()
	printed := run.out.String() + run.err.String()
	out := strings.Join(strings.Fields(printed), " ")
	if t.Logf("ballast %s\n%s", command, printed); got != code {
		t.Errorf("ballast %s exits with %d, want %d", command, got, code)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("ballast %s lacks %q", command, text)
		}
	}
	return out
}

func writeFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestSinkOfGrantsAndBudgets compares the tables with the cluster's reads after each step of a
// history. A second sink writes all of it at once.
func TestSinkOfGrantsAndBudgets(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t)
	stepwise, atOnce := server.Database(t, "stepwise"), server.Database(t, "at_once")
	dev, c := startWithClock(t)
	dev.must("sink", "postgres", "--connect", stepwise, "--create", "--once")
	running := dev.begin("sink", "postgres", "--connect", stepwise)
	defer func() {
		_ = running.cmd.Process.Kill() // it may have failed
		running.exit()
		t.Log(running.err.String())
	}()
	check := func() {
		newest := uint64(1)
		for _, a := range credittest.Accounts(t, c) {
			newest = max(newest, a.GetLastSequence())
		}
		pgtest.Await(t, stepwise, fmt.Sprintf("(SELECT sequence >= %d FROM ballast.position)", newest))
		credittest.CheckTables(t, c, stepwise)
	}
	credittest.Play(t, c, check)
	dev.must("sink", "postgres", "--connect", atOnce, "--create", "--once")
	credittest.Same(t, "grants", credittest.Rows(t, atOnce, "TABLE ballast.grants"), credittest.Rows(t, stepwise, "TABLE ballast.grants"))
	credittest.CheckTables(t, c, atOnce)
	credittest.Same(t, "new kinds",
		credittest.Rows(t, atOnce, "SELECT DISTINCT kind FROM ballast.entries WHERE kind ~ 'grant|allowance|alert'"),
		strings.Fields("grant_created grant_extended grant_revoked grant_expired grant_carried allowance_set allowance_granted cap_alert"))
	credittest.Same(t, "grants whose parts do not add up to what they spent", credittest.Rows(t, atOnce, `
		SELECT id FROM ballast.grants g WHERE account <> 'bob' AND spent <> (
			SELECT coalesce(sum(CASE effect WHEN 'spent' THEN amount WHEN 'refunded' THEN -amount END), 0)
			FROM ballast.grant_parts WHERE grant_sequence = g.created_sequence)`), nil) // bob's grant paid off debt
	dev.must("reconcile", "--ledger", "usd", "--postgres", atOnce, "--query", "SELECT id, posted FROM ballast.accounts WHERE NOT system")
	credittest.Same(t, "the answers", documentedAnswers(t, atOnce),
		[]string{"alice 73.50, bob 0.00", " 6 1079.00", "7.60", "0  13.00, 7  3.00, 8  0.30, 9  2.50", "", "key-1 8.50, key-2 2.00"})

	credittest.PlayPayments(t, c, check)
	credittest.PlayPlans(t, c, check)
	credittest.PlayCaps(t, c, check)
	credittest.PlayChanges(t, c, check)
	credittest.PlayCharges(t, c, check)
	credittest.PlayTotals(t, c, check)
	dev.must("sink", "postgres", "--connect", atOnce, "--once")
	credittest.CheckTables(t, c, atOnce)
	credittest.Same(t, "what stayed uncharged", documentedAnswers(t, atOnce)[3:4], []string{"uma 6.50"})
}

// documentedAnswers runs the queries of the manual, with the history's name of the team.
func documentedAnswers(t *testing.T, connect string) []string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/postgresql.md")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, query := range regexp.MustCompile(`(?ms)^select .*?;$`).FindAllString(string(page), -1) {
		query = strings.ReplaceAll(query, "team-a", "team")
		got = append(got, strings.Join(credittest.Rows(t, connect, query), ", "))
	}
	return got
}

// TestBooksOfGrantsAndBudgets reads the same history with each command.
func TestBooksOfGrantsAndBudgets(t *testing.T) {
	t.Parallel()
	dev, c := startWithClock(t)
	credittest.Play(t, c, func() {})

	dev.says(t, 0, "account activity alice --limit 100", "free grant 5.00 until", "3.00 from grant trial", "0.50 back to grant trial",
		"0.70 of it refunded in 2 parts", "--ledger usd --in-parts", "2027-01-15 00:00:00 entry", "grant expired -0.80", "rollover of 20.00")
	dev.says(t, 0, "account activity bob", "and 1.50 above the hold", "overrun debit -0.50", "allowance ended")
	key := dev.says(t, 0, "account activity key-1", "1.50 available, below team", "debit -9.00", "9.00 used of 10.00/day (Asia/Tokyo)")
	if key += dev.says(t, 0, "statement key-1 -o csv", ",debit,-9.00,0.00,", ",reversal,0.50,0.00,"); strings.Contains(key, "996.") {
		t.Error("the key shows the root's balance")
	}
	dev.says(t, 1, "debit key-2 7.01 --reference request-4")
	dev.says(t, 0, "account activity key-2", "REFUSED debit", "the cap of 10.00/day (Asia/Tokyo) has room again at 2027-03-10 15:00:00")
	dev.must("account", "freeze", "team")
	dev.says(t, 1, "debit key-2 0.01")
	dev.says(t, 0, "account activity key-2", "REFUSED debit: account frozen at team")
	dev.says(t, 0, "statement team", "SPENDER", "-9.00", "key-1", "-2.00", "key-2")
	dev.says(t, 0, "statement alice --from 2027-01-15 --until 2027-01-16", "2027-01-15 00:00:00 grant_expired -0.80")
	dev.says(t, 0, "account activity acme", "debit -9.00, for key-1, balance 996.00")
	dev.says(t, 0, "find request-1", "key-1 debit -9.00", "Next: ballast account activity key-1")
	dev.says(t, 0, "watch --after 0 --to-newest", "account @usd/expired opened, operation", "CAP ALERT: account key-1 has used 9.00",
		"account key-1 opened below team", "debt limit 5.00", "has an allowance of 20.00 every month (Europe/Berlin), rollover up to 25.00",
		"as a grant until", "has caps of 200.00/month")
	dev.says(t, 0, "watch --after 0 --to-newest -o json", `"spenders":["key-1","team"],"payer":"acme"`, `"effect":"refunded"`,
		`"due_time":"2027-01-15T00:00:00.000000000Z"`, `"excess":"1.50"`, `"origin":"top_up"`)
	dev.says(t, 0, "export accounts -", "caps,granted,debt_limit,parent", ",10.00/day,0.00,,team", ",5.00,")
	dev.says(t, 0, "export entries -", "details,effective_time,spender,grant", ",2027-01-15T00:00:00.000000000Z,,trial", "Z,key-1,")

	// At each of these instants something was due, and its entry was written later.
	for _, at := range []string{"2027-01-14T23:59:59Z", "2027-01-15", "2027-02-01", "2027-03-02"} {
		book := "account,balance\n"
		for _, account := range []string{"alice", "bob"} {
			var past struct{ Posted string }
			if err := json.Unmarshal([]byte(dev.must("balance", account, "--at", at, "-o", "json")), &past); err != nil {
				t.Fatal(err)
			}
			book += account + "," + past.Posted + "\n"
		}
		dev.says(t, 0, "reconcile --ledger usd --at "+at+" "+writeFile(t, book), "2 accounts", "all agree")
	}
	dev.says(t, 5, "reconcile --ledger usd "+writeFile(t, "account,balance\nkey-1,7\n"), "4 accounts", "key-1 differs 0.00 7.00")
}

func TestImportOfGrants(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	const header = "id,account,kind,amount,valid until,free,priority\n"
	file := writeFile(t, header+"g1,ann,credit,5,15/01/2027,yes,\ng2,ann,credit,20,01/06/2027,no,10\ng3,ann,credit,1,never,,\n"+
		"c1,ann,credit,7,,no,\nd1,ann,debit,2,,,\n")
	load := "import --ledger usd --create-accounts --unit 1 --timezone Europe/Berlin -o json "
	const terms = "--free free --priority priority "
	dev.says(t, 2, load+"--dry-run "+file, "give --expires 'valid until'")
	dev.says(t, 2, load+terms+file, "nothing was sent", `column "valid until" says "15/01/2027" on line 2 and 1 more row`)

	load += terms + "--expires valid_until "
	dev.says(t, 0, load+file, `"applied": 5`, "ann gets 5.00 USD as a free grant until 15 January 2027, 00:00:00 CET")
	dev.says(t, 0, "grant list ann -o csv", "g1", "2027-01-14T23:00:00", "g2", "2027-05-31T22:00:00", "18.00", "g3")
	dev.must("clock", "advance", "30d")
	dev.says(t, 0, load+file, `"applied": 0`, `"already_applied": 5`, "the end of 1 grant has passed")
	dev.says(t, 0, "balance ann", "26.00")

	dev.says(t, 1, load+writeFile(t, header+"g2,ann,credit,20,2028-06-01,no,10\ng4,ann,credit,1,2027-01-02,,\n"),
		`"conflict": 1`, `"grant_ended": 1`, "grant of 1.00 to account ann refused")
	const malformed = "b1,ann,debit,1,2028-01-01,,\nb2,ann,credit,2,soon,,\nb3,ann,credit,4,,maybe,\nb4,ann,credit,8,,,101\n"
	dev.says(t, 1, load+writeFile(t, header+malformed), "it is a debit", `end "soon"`, "it must be yes or no", "from 0 to 100")
	const reserved = "3F2A1B4C-1111-8222-9333-444455556666,ann,credit,1,never,,\n"
	dev.says(t, 1, load+"--dry-run "+writeFile(t, header+reserved), "UUID of version 8", "--id-prefix")
	dev.says(t, 0, "balance ann", "26.00")
}

func TestImportOfPrices(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "credits", "--asset", "CREDIT", "--scale", "0")
	const header = "id,account,kind,amount,paid,in,free\n"
	file := writeFile(t, header+"p1,ann,credit,100,80.00,,\np2,ann,credit,50,4000,jpy,\ng1,ann,credit,5,0,,yes\nc1,ann,credit,7,,,\n")
	load := "import --ledger credits --create-accounts -o json --free free --price paid --price-currency in "
	dev.says(t, 2, "import --ledger credits --price-currency-is USD "+file, "need --price")
	load += "--price-currency-is USD "
	dev.says(t, 0, load+file, `"applied": 4`, `"priced": 2`, "ann gets 100 CREDIT as a paid grant for 80.00 USD")
	dev.says(t, 0, load+file, `"already_applied": 4`)
	dev.says(t, 0, "report --ledger credits --month 2027-01 --revenue", "+ sold 7 4000 80.00")

	const malformed = "b1,ann,credit,1,1.00,,yes\nb2,ann,credit,1,0,,\nb3,ann,credit,1,1.005,,\n" +
		"b4,ann,credit,1,1,coins,\nb5,ann,credit,1,€5,,\n"
	dev.says(t, 1, load+writeFile(t, header+malformed), "it is free, but has a price", "it must be more than 0",
		"a code such as USD", "it is not in USD")
}

// A price cannot be changed later, so the import looks for a sign that it is read wrongly.
func TestImportChecksTheCurrencyOfPrices(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "dollars", "--asset", "USD", "--scale", "2")
	dev.must("ledger", "create", "credits", "--asset", "CREDIT", "--scale", "0")
	const load = "import --kind-is credit --create-accounts --major-units --dry-run --ledger "

	file := " " + writeFile(t, "id,account,amount,price,currency,ends\np1,ann,100,75.00,EUR,never\n")
	dev.says(t, 0, load+"dollars --price price --price-currency currency"+file, "100.00 USD as a paid grant for 75.00 EUR")
	dev.says(t, 2, load+"dollars --price price"+file, "give --price-currency 'currency'")
	dev.says(t, 2, load+"dollars --expires ends --accept currency"+file, `sent: column "price"`, "give --price 'price'")

	file = " " + writeFile(t, "id,account,amount,starts,only\np1,ann,100,2099-01-01,7\n")
	dev.says(t, 2, load+"dollars"+file, "give --starts 'starts'", "give --only 'only'")

	file = " " + writeFile(t, "id,account,amount,paid_eur\np1,ann,100,75\n")
	dev.says(t, 2, load+"dollars --price paid_eur"+file, "says EUR, but the prices are read as USD", "with --price-currency-is")
	dev.says(t, 2, load+"dollars --price paid_eur --price-currency-is gbp"+file, "says EUR, but the prices are read as GBP")
	dev.says(t, 0, load+"dollars --price paid_eur --price-currency-is eur"+file, "for 75.00 EUR")
	dev.says(t, 2, load+"credits --price paid_eur"+file, "the prices are read as CREDIT, which is not a currency")
	dev.says(t, 0, load+"credits --price paid_eur --price-currency-is CREDIT"+file, "as a paid grant for 75 ")
}
