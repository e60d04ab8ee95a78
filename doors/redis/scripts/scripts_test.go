package scripts

import (
	"reflect"
	"strings"
	"testing"
)

const declared = `
[[script]]
sha1 = "A9993E364706816ABA3E25717850C26C9CD0D89D"
do = "debit"
key = "KEYS[1]"
amount = "ARGV[1]"
id = "ARGV[2]"
applied = "[balance, 1, 1]"
insufficient = "-1"
unknown = "0"
`

func constant(number string) Answer {
	return Answer{Type: Integer, Content: Expression{{Text: number}}}
}

func TestParse(t *testing.T) {
	got, err := Parse(declared)
	want := Scripts{"a9993e364706816aba3e25717850c26c9cd0d89d": {
		Do: Debit, Account: Place{Key: Expression{{Kind: Key, Index: 1}}},
		Amount: Expression{{Kind: Arg, Index: 1}}, ID: Expression{{Kind: Arg, Index: 2}},
		Applied: Answer{Type: List, Items: []Answer{
			{Type: Money, Content: Expression{{Kind: Variable, Text: "balance"}}}, constant("1"), constant("1"),
		}},
		Insufficient: constant("-1"), Unknown: constant("0"),
	}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	for _, c := range []struct{ from, to, says string }{
		{"A9993E", "", "40 hexadecimal digits"},
		{`"debit"`, `"steal"`, "expected debit, credit"},
		{"KEYS[1]", "KEYS[0]", "expected KEYS[1]"},
		{"[balance, 1, 1]", "[balance, 1", "a bracket"},
		{"[balance, 1, 1]", "[left]", "the word balance"},
		{"amount =", "amuont =", "unknown key"},
		{`unknown = "0"`, "", "unknown = "},
		{"[[script]]", "[[script", "expected"},
		{`"debit"`, `"void"`, "hold = "},
		{`"debit"`, `"capture"`, "hold = "},
		{`"debit"`, "\"debit\"\nseconds = \"ARGV[3]\"", "does not apply to a debit"},
		{`"debit"`, `"transfer"`, "to = "},
		{`"debit"`, "\"debit\"\nto = \"KEYS[2]\"", "does not apply to a debit"},
		{`"debit"`, "\"hold\"\nsigned = true", "cannot be negative"},
		{`"debit"`, "\"debit\"\nsigned = true\nnegative = \"0\"", "never gives that answer"},
		{`"debit"`, "\"debit\"\nfield = \"balance\"", "in single quotes"},
		{`"debit"`, "\"debit\"\nignore = [\"used\"]", "ignore has"},
		{"ARGV[2]", "'order'", "the same id"},
		{"[balance, 1, 1]", "to_balance", "not known in this answer"},
		{`unknown = "0"`, `unknown = "0"` + declared, "declared twice"},
	} {
		if _, err := Parse(strings.Replace(declared, c.from, c.to, 1)); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s in place of %s: %v, want %q", c.to, c.from, err, c.says)
		}
	}
}
