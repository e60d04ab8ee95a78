package importtest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/redistest"
)

const (
	reconciling = "reconcile --timeout 2m --ledger usd "
	byCustomer  = asList + "--id customer "
)

func TestUnitsMeanTheSameForAllSources(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	list, saved := s.file("customer,balance\nann,1250\n"), filepath.Join(t.TempDir(), "map.toml")
	s.load(2, list, byCustomer+"--dry-run", "1250 is read as 1250.00", "--unit 0.01")
	s.load(0, list, byCustomer+"--minor-units --save-map "+saved)
	s.load(0, list, "--opening-balances --map "+saved)
	s.load(2, list, "--opening-balances --major-units --map "+saved, "12.50 before, 1250.00 in this file")
	s.load(1, list, byCustomer+"--unit 1 --accept balance", "conflict")
	s.holds("ann 1250")
	s.load(0, s.file("id,account,amount,price_cents\npack,ann,1250,999\n"), "--signed --price price_cents --minor-units --dry-run",
		"12.50 USD as a paid grant for 9.99")

	compare := func(t *testing.T, withoutFlag int, source func(balance string) string) {
		s.says(t, withoutFlag, reconciling+source("1250"), "--unit 0.01")
		for _, c := range []struct {
			balance, flags string
			code           int
		}{
			{"1250", "--minor-units", 0},
			{"1250", "--unit 0.01", 0},
			{"12500", "--unit 0.001", 0},
			{"12504", "--unit 0.001", 6},
			{"12504", "--unit 0.001 --round", 0},
			{"1250", "--unit 0.01 --minor-units", 2},
			{"1250", "--unit 0.05", 2},
			{"1250", "--major-units", 5},
			{"1250", "--minor-units --major-units", 2},
			{"1249.5", "--minor-units", 6},
			{"1249.5", "--minor-units --round", 0},
			{"12.5049", "", 6},
			{"12.5049", "--round", 0},
			{"-1250", "--minor-units", 5},
			{"-1250", "--minor-units --kind-is debit --signed", 0},
			{"12.50", "--kind-is debit", 5},
		} {
			s.says(t, c.code, reconciling+source(c.balance)+" "+c.flags)
		}
	}
	t.Run("file", func(t *testing.T) {
		compare(t, 5, func(balance string) string { return writeFile(t, "account,balance\nann,"+balance+"\n") })
	})
	t.Run("redis", func(t *testing.T) {
		redis := redistest.Start(t)
		compare(t, 2, func(balance string) string {
			redis.Do(t, "SET b:ann "+balance)
			return "--match b:* --redis redis://" + redis.Address
		})
	})
	t.Run("postgres", func(t *testing.T) {
		connect := strings.Join(strings.Fields(pgtest.Start(t).Database(t, "billing")), "&")
		source := func(balance string) string {
			return "--postgres postgres://?" + connect + " --query values('ann'," + balance + ")"
		}
		compare(t, 5, source)
		s.says(t, 5, reconciling+source("null")+" --balance cents", "ann differs 12.50 0.00", "--balance is ignored without a file")
	})
}

func TestCentsInALedgerOfScale6(t *testing.T) {
	t.Parallel()
	s := labelShop{devCluster: startDev(t, oneNode)}
	s.must("ledger", "create", "usd", "--asset", "USD", "--scale", "6")
	const (
		asInGuide = "--create-accounts --opening-balances --account id --amount balance --kind-is debit --signed "
		comparing = reconciling + "--listed --account id --kind-is debit "
		warning   = "reads 1250 as 0.001250. If it means 12.50, give --unit 0.01"
	)
	list, saved := s.file("id,balance\ncus_a,-1250\ncus_b,-99\n"), filepath.Join(t.TempDir(), "map.toml")
	s.load(2, list, asInGuide+"--minor-units --dry-run --save-map "+saved, warning)
	s.load(0, list, "--map "+saved+" --unit 0.01 --create-accounts --dry-run --save-map "+saved, "cus_a gets 12.500000")
	said := s.load(0, list, "--create-accounts --opening-balances --map "+saved, "cus_a gets 12.500000")
	if strings.Contains(said, "warning") {
		t.Error(said)
	}
	s.says(t, 0, comparing+list+" --unit 0.01", "all agree")
	s.says(t, 5, comparing+list+" --minor-units", "-1250 as -0.001250")

	grant := s.file("id,account,amount,price\npack,cus_a,1250,12.00\n")
	s.load(0, grant, "--signed --price price --dry-run --unit 0.01", "12.500000 USD as a paid grant for 12.000000")
	s.load(2, grant, "--signed --price price --dry-run --minor-units", "for 0.000012", "the price 12.00 has decimals", "give --price-unit 1")

	redis := redistest.Start(t)
	redis.Do(t, "SET b:ann 1250")
	fromRedis := "import redis --timeout 2m --ledger usd --match b:* --connect redis://" + redis.Address
	s.says(t, 2, fromRedis+" --minor-units", warning)
	s.says(t, 0, fromRedis+" --unit 0.01", "ann gets 12.500000")
}

func TestWhatIsImportedReconciles(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.must("account", "create", "Total", "--ledger", "usd")
	for _, c := range []struct{ content, flags, compared string }{
		{" customer | balance\n----------+---------\n ann      |   12.50\n bob      |\n(2 rows)\n\n", "", "2 accounts"},
		{"customer,balance\n--------,-------\ncy,NULL\ndi,-\n\n(2 rows affected)\n", "", "2 accounts"},
		{"customer,balance\ned,-1250\n(1 row),\n", " --minor-units --kind-is debit", "1 account"},
		{"customer,balance\nfay,1.00\nSubtotal EU,1.00\ngus,2.00\nSubtotal US,2.00\nGrand total,3.00\n", "", "2 accounts"},
		{"customer,balance\nhal,1.00\nTotal,7.00\n", "", "2 accounts"},
	} {
		file := s.file(c.content)
		s.load(0, file, byCustomer+c.flags)
		s.says(t, 0, reconciling+file+" --listed --account customer"+c.flags, c.compared+" of usd")
	}
	s.holds("ann 1250", "bob 0", "ed 1250", "Total 700")
	s.says(t, 0, reconciling+"--listed --kind-is debit "+s.file("account,balance\nann,12.50 CR\n(3 rows)\n"), "lacks 2 of the rows")
	remark := reconciling + "--listed " + s.file("account,balance\nann,12.50\nTime: 3 ms\n")
	s.says(t, 6, remark, "line 3")
	s.says(t, 0, remark+" --skip-bad", "1 row skipped")
}

func TestFlagsThatDoNotApplyCauseAWarning(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	file := s.file("id,account,kind,amount\n1,ann,credit,1.00\n")
	if said := s.load(0, file, "--create-accounts --floor -1"); strings.Contains(said, "warning") {
		t.Error(said)
	}
	backup := filepath.Join(t.TempDir(), "backup")
	s.must("backup", backup)
	for command, flags := range map[string]string{
		"import --ledger usd --dry-run " + file:  "--sheet=x --floor=-1 --tolerance=1 --day-first --id-without=id --report=" + file + ".json",
		reconciling + "--balance amount " + file: "--sheet=x --match=b:* --password=x --one-node",
		"history fill --timeout 2m " + backup:    "--until=2026-01-01 --history=x --identity=x",
	} {
		var warnings []string
		for flag := range strings.FieldsSeq(flags) {
			name, _, _ := strings.Cut(flag, "=")
			warnings = append(warnings, "warning: "+name+" is ignored")
		}
		s.says(t, 0, command+" "+flags, warnings...)
	}
}

func TestANamedUnitDrawsNoWarningAboutMinorUnits(t *testing.T) {
	t.Parallel()
	m := newMove(t, startDev(t, oneNode), 0)
	m.says("ledger create fine --asset USD --scale 4", 0)
	m.primary.Do(t, "SET balance:ann 63542")
	command := "import redis --dry-run --ledger fine --match 'balance:*' --connect redis://" + m.primary.Address
	m.says(command+" --minor-units", 2, "--minor-units reads")
	if out := m.says(command+" --unit 0.0001", 0, "6.3542"); strings.Contains(out, "--minor-units") {
		t.Error(out)
	}
}
