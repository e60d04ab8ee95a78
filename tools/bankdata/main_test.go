package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const heading = `"trans_id";"account_id";"date";"type";"operation";"amount";"balance";"k_symbol";"bank";"account"` + "\n"

func convertText(t *testing.T, text string) (dir string, err error) {
	t.Helper()
	dir = t.TempDir()
	source := filepath.Join(dir, "trans.asc")
	if err := os.WriteFile(source, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, convert(source, dir)
}

// Account 2 has a day out of order and a row that is too late. Account 3 is odd, and the balances
// of account 4 do not add up.
func TestConvert(t *testing.T) {
	dir, err := convertText(t, heading+`1;2;930101;"PRIJEM";"VKLAD";100.00;100.00;"";;
2;3;930101;"PRIJEM";"VKLAD";5.00;5.00;"";;
3;4;930101;"PRIJEM";"VKLAD";5.00;6.00;"";;
4;2;930131;"VYDAJ";"VYBER";30.00;70.60;" ";;
5;2;930131;"PRIJEM";"";0.50;100.60;"UROK";;
6;2;940401;"VYDAJ";"VYBER";1.00;69.60;"";;
`)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"transactions.csv": `transaction_id,account_id,date,kind,amount,balance_exact,balance_printed,operation,symbol
1,2,1993-01-01,credit,100.00,100.00,100.00,vklad,
5,2,1993-01-31,credit,0.50,100.50,100.60,,urok
4,2,1993-01-31,debit,30.00,70.50,70.60,vyber,
`,
		"final_balances.csv": "account_id,balance_exact,balance_printed\n2,70.50,70.60\n",
	} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
}

func TestAnotherFileIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"":      "has 0 lines",
		"a,b\n": "10 columns",
		heading + `1;2;1993;"PRIJEM";"";1.00;1.00;"";;`: "line 2",
	} {
		if _, err := convertText(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
