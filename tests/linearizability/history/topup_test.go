package history

import (
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/model"
)

func TestOnlyACurableRefusalExplainsATopUp(t *testing.T) {
	parse := func(texts ...string) (ops []*ballastv1.Operation) {
		for _, text := range texts {
			op := &ballastv1.Operation{}
			if err := prototext.Unmarshal([]byte(text), op); err != nil {
				t.Fatal(text, err)
			}
			ops = append(ops, op)
		}
		return ops
	}
	books := model.New("l")
	for _, op := range parse(
		`create_account{account:"a"}`, `create_account{account:"b"}`, `create_account{account:"key" parent:"a"}`,
		`set_top_up_policy{account:"a" threshold:10 amount:50 expires_in:100}`, `credit{account:"a" amount:4}`,
		`set_velocity{account:"a" caps{limit:6}}`, `set_frozen{account:"key" frozen:true suspended:true}`,
	) {
		books.Apply(op, 0)
	}
	opened := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED, CreditAccount: "a"}
	c := &cell{steps: []*step{{books: books}, {entries: []*ballastv1.Entry{opened}}}}
	for name, refused := range map[string]struct {
		group    []*ballastv1.Operation
		explains bool
	}{
		"a debit":                        {parse(`debit{account:"a" amount:6}`), true},
		"a debit above the cap":          {parse(`debit{account:"a" amount:7}`), false},
		"a group above the cap":          {parse(`debit{account:"a" amount:4}`, `debit{account:"a" amount:3}`), false},
		"a suspended key's hold":         {parse(`hold{account:"key" amount:5 timeout:1}`), false},
		"a suspended key's running work": {parse(`debit{account:"key" amount:5 overrun:true}`), true},
		"a transfer of cash":             {parse(`transfer{debit_account:"a" credit_account:"b" amount:5}`), false},
		"another customer's debit":       {parse(`debit{account:"b" amount:5}`), false},
	} {
		violations := c.checkTopUps([]*attempt{{calls: []*Call{{Outcome: Unknown, Operations: refused.group}}}})
		if (len(violations) == 0) != refused.explains {
			t.Errorf("after %s, the violations are %v", name, violations)
		}
	}
}
