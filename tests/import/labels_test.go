package importtest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/csvtext"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// labelShop is a cluster with the ledger usd.
type labelShop struct {
	*devCluster
	client *client.Client
}

func openLabelShop(t *testing.T) labelShop {
	t.Helper()
	c := startDev(t, oneNode)
	c.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	connected, err := client.New([]string{c.endpoints}, client.WithTimeout(patience))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = connected.Close() })
	return labelShop{c, connected}
}

func (s labelShop) file(content string) string {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// load imports a file, checks the exit code and some texts, and returns the whole output.
func (s labelShop) load(code int, path, flags string, says ...string) string {
	s.t.Helper()
	run := s.begin(append([]string{"import", path, "--ledger", "usd"}, strings.Fields(flags)...)...)
	got := run.exit()
	said := strings.Join(strings.Fields(run.out.String()+run.err.String()), " ")
	for _, text := range append(says, "") {
		if got != code || !strings.Contains(said, text) {
			s.t.Fatalf("import %s: exit code %d, want %d and %q: %s", flags, got, code, text, said)
		}
	}
	return said
}

func (s labelShop) submit(ops ...*ballastv1.Operation) {
	s.t.Helper()
	results, err := s.client.Submit(s.t.Context(), ops...)
	for i := 0; err == nil && i < len(ops); i++ {
		err = client.AsRefusal(ops[i], results[i])
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// want checks the export of all accounts.
func (s labelShop) want(rows ...string) {
	s.t.Helper()
	exported, _, _ := strings.Cut(s.must("export", "accounts", "-"), csvtext.LastLine)
	got := pick(s.t, exported, "account", "posted", "labels")
	if want := strings.Join(rows, " "); got != want {
		s.t.Errorf("the accounts are\n%s, want\n%s", got, want)
	}
}

// A spreadsheet that splits an export at semicolons finds no formula, and an import into another
// cluster gets the texts as they were.
func TestSemicolonsStartNoFormula(t *testing.T) {
	t.Parallel()
	const account, name = "ann;=1", `Ann;=SUM(1+1);"=2";'=3;`
	from, to := openLabelShop(t), openLabelShop(t)
	labels := map[string]string{"name": name, "note": name}
	from.submit(client.NewCreateAccount(account, "usd", client.Limits{}, client.WithLabels(labels)),
		client.NewCredit(account, 100))
	exported := from.must("export", "accounts", "-", "--label-column", "name")
	for cell := range strings.SplitSeq(exported, ";") {
		if strings.HasPrefix(strings.TrimLeft(cell, `"`), "=") {
			t.Errorf("a cell is a formula: %s", cell)
		}
	}
	to.load(0, to.file(exported), "--kind-is credit --id account --amount posted --create-accounts --label name=label_name --labels labels")
	if got, err := to.client.Account(t.Context(), account); err != nil || !maps.Equal(got.Labels, labels) {
		t.Errorf("the import has made %v, %v", got, err)
	}
}

func TestImportGivesLabels(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.submit(client.NewCreateAccount("cy", "usd", client.Limits{}, client.WithLabels(map[string]string{"plan": "gold"})))
	rows := s.file(`id,account,amount,date,Customer,plan
r4,ann,1.00,2026-03-04,,pro
r3,bob,0,2026-03-03,"Secret
Bob",NULL
r2,cy,2.00,2026-03-02,'=Secret(),free
r1,ann,4.00,2026-03-01, Secret Ann ,free
`)
	report, mapping := rows+".report", rows+".toml"
	const columns = "--kind-is credit --time date --label name=customer --label plan"
	said := s.load(0, rows, columns+" --create-accounts --dry-run --save-map "+mapping,
		"labels: 4 missing, 0 there already, 1 with another value", "plan on line 5")
	s.want(`cy,0.00,{"plan":"gold"}`)

	flags := "--create-accounts --map " + mapping + " --report " + report
	said += s.load(0, rows, flags, "4 labels set")
	cy, ann := `cy,2.00,{"name":"=Secret()","plan":"gold"}`, `ann,5.00,{"name":"Secret Ann","plan":"pro"}`
	s.want(cy, ann, `bob,0.00,{"name":"Secret Bob"}`)
	for _, path := range []string{rows + ".import", report, mapping} {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		said += string(content)
	}
	entries := s.must("export", "entries", "-") + s.must("watch", "--after", "0", "--to-newest", "-o", "json")
	if strings.Contains(said+entries, "Secret") || !strings.Contains(entries, `{""label_keys"":{""set"":[""name""]}}`) {
		t.Errorf("a value is shown, or a key is not:\n%s\n%s", said, entries)
	}

	s.submit(client.NewSetLabels("bob", nil, []string{"name"}))
	s.load(0, rows, flags, "1 label not set again")
	s.want(cy, ann, "bob,0.00,")
	s.load(0, rows, flags+" --overwrite-labels", "2 labels set")
	s.want(strings.Replace(cy, "gold", "free", 1), ann, `bob,0.00,{"name":"Secret Bob"}`)
}

func TestImportNamesBadLabels(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	full := map[string]string{}
	for i := range 16 {
		full[fmt.Sprint("k", i)] = "v"
	}
	s.submit(client.NewCreateAccount("ann", "usd", client.Limits{}),
		client.NewCreateAccount("full", "usd", client.Limits{}, client.WithLabels(full)))
	rows := s.file("account,name,more\nann," + strings.Repeat("Secret", 40) + ",\nann,#N/A,\nann,1.23457E+15,\nann,,{Secret}\n" +
		"nobody,Secret,\n,Secret,\nann,Ann,\nfull,Secret,\n")
	const flags = "--label name --labels more"
	s.load(2, rows, flags, "--labels-only")
	s.load(2, rows, "--label Name", "KEY=COLUMN")
	said := s.load(1, rows, flags+" --labels-only", "6 rows cannot be imported", "line 2: the label name has a value of 240 bytes",
		"line 3: column \"name\": it is an error value", "line 4: column \"name\": a spreadsheet has shortened",
		"line 5: column \"more\" must have a JSON object", "line 6: account \"nobody\" does not exist", "line 7: it has no account")
	said += s.load(1, rows, flags+" --labels-only --skip-bad", "1 label set", "line 9: the label name of account \"full\" was refused",
		"--attempt 2")
	if strings.Contains(said, "Secret") {
		t.Errorf("a value is shown: %s", said)
	}
	s.submit(client.NewSetLabels("full", nil, []string{"k0"}))
	s.load(1, rows, flags+" --labels-only --skip-bad --attempt 2", "1 label set")
}

func TestLabelsAreNoPartOfRowIDs(t *testing.T) {
	t.Parallel()
	const content = "account,amount,name,receipt\nann,1.00,Ann,a\nann,1.00,Ann,b\n"
	for _, ids := range []string{"--id-from-row", "--total"} {
		s := openLabelShop(t)
		flags := "--kind-is credit --create-accounts " + ids
		s.load(0, s.file(content), flags+" --label name")
		s.load(0, s.file(strings.ReplaceAll(content, "Ann", "Anna")), flags+" --label name --overwrite-labels", "earlier import")

		// Without the flag, the column counts for ids. Adding the flag must book nothing again.
		other := s.file(strings.ReplaceAll(content, "ann", "bob"))
		s.load(0, other, flags)
		s.load(0, other, flags+" --label name", "earlier import")
		s.want(`ann,2.00,{"name":"Anna"}`, `bob,2.00,{"name":"Ann"}`)
	}
}

func TestExportedLabelsAreImportedAgain(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	odd := map[string]string{"name": ` =1+1, "Zoë" \ `, "number": "007", "null": "NULL"}
	s.submit(client.NewCreateAccount("ann", "usd", client.Limits{}, client.WithLabels(odd)), client.NewCredit("ann", 5),
		client.NewCreateAccount("bob", "usd", client.Limits{}, client.WithLabels(map[string]string{"plan": "pro"})),
		client.NewCreateAccount("cy", "usd", client.Limits{}))
	const object = `{"name":" =1+1, \"Zoë\" \\ ","null":"NULL","number":"007"}`
	lines := s.must("export", "accounts", "-", "--format", "ndjson")
	if !strings.Contains(lines, `"labels":`+object+"}\n") || !strings.Contains(lines, `"labels":{}}`) {
		t.Errorf("NDJSON:\n%s", lines)
	}
	for _, format := range []string{"csv", "xlsx"} {
		path, other := filepath.Join(t.TempDir(), "accounts."+format), openLabelShop(t)
		s.must("export", "accounts", path, "--format", format)
		other.load(0, path, "--create-accounts --id account --amount posted --signed --opening-balances --labels labels")
		other.want("ann,0.05,"+object, `bob,0.00,{"plan":"pro"}`, "cy,0.00,")
	}
}

func TestSinkHasCurrentLabels(t *testing.T) {
	t.Parallel()
	const accounts = 1500 // more than one read
	server, s := pgtest.Start(t), openLabelShop(t)
	connect := server.Database(t, "books")
	var content strings.Builder
	content.WriteString("account,name\n")
	for i := range accounts {
		fmt.Fprintf(&content, "c%d,name %d\n", i, i)
	}
	s.load(0, s.file(content.String()), "--labels-only --label name --create-accounts", fmt.Sprint(accounts, " labels set"))
	s.submit(client.NewCreateAccount("ann", "usd", client.Limits{}, client.WithLabels(map[string]string{"name": "Secret", "plan": `'"\`})))
	running := s.begin("sink", "postgres", "--connect", connect, "--create")
	t.Cleanup(func() { _, _ = running.cmd.Process.Kill(), running.exit() })
	pgtest.Await(t, connect, "to_regclass('ballast.accounts') IS NOT NULL")
	pgtest.Await(t, connect, `EXISTS (SELECT FROM ballast.accounts WHERE labels ->> 'name' = 'Secret' AND labels ->> 'plan' = '''"\')`)

	s.submit(client.NewSetLabels("ann", nil, []string{"name", "plan"}), client.NewCloseAccount("c1"))
	pgtest.Await(t, connect, "EXISTS (SELECT FROM ballast.accounts WHERE closed)")
	s.must("sink", "postgres", "--connect", connect, "--schema", "replayed", "--create", "--once", "--batch", "100")
	for _, schema := range []string{"ballast", "replayed"} {
		pgtest.Await(t, connect, fmt.Sprintf(`(SELECT count(*) = %d FROM %s.accounts WHERE labels ->> 'name' = 'name ' || substr(id, 2))
			AND NOT EXISTS (SELECT FROM %[2]s.accounts WHERE labels_sequence IS NOT NULL OR id = 'ann' AND labels <> '{}')
			AND NOT EXISTS (SELECT FROM %[2]s.entries e WHERE e::text LIKE '%%Secret%%')`, accounts, schema))
	}
}
