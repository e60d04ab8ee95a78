package client

import (
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/testing/protofields"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestSplitAnswersAreThoseOfReadsAlone compares each caller's part with the answer to the same read
// sent alone.
func TestSplitAnswersAreThoseOfReadsAlone(t *testing.T) {
	names := []string{"a", "b", "no", "no-1", "no-2"}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 1))
		var reads []*accountRead
		var all []string
		for range 1 + random.IntN(5) {
			var ids []string
			for range 1 + random.IntN(4) {
				ids = append(ids, names[random.IntN(len(names))])
			}
			reads, all = append(reads, &accountRead{ids: ids}), append(all, ids...)
		}
		answer, err := readAccountsAnswer(accountsAnswer(t, all))
		if err != nil {
			t.Fatal(err)
		}
		parts, err := answer.split(reads, all)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		for i, read := range reads {
			want := &ballastv1.GetAccountsResponse{}
			if err := proto.Unmarshal(accountsAnswer(t, read.ids), want); err != nil {
				t.Fatal(err)
			}
			if got, err := parts[i].decode(); err != nil || !proto.Equal(got, want) {
				t.Errorf("seed %d, %v of %v: got %v, %v, want %v", seed, read.ids, all, got, err, want)
			}
		}
	}
}

func TestEveryFieldOfASharedAnswerReachesItsCaller(t *testing.T) {
	usual := &ballastv1.GetAccountsResponse{Accounts: []*ballastv1.Account{{Id: "a"}}, Unknown: []string{"no"}}
	for field, want := range protofields.Each(usual) {
		data, err := proto.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		answer, _ := readAccountsAnswer(data)
		ids := []string{"a", "no"}
		parts, err := answer.split([]*accountRead{{ids: ids}}, ids)
		if err != nil {
			t.Fatalf("%s: %v", field, err)
		}
		if got, err := parts[0].decode(); err != nil || !proto.Equal(got, want) {
			t.Errorf("%s is lost: %v, %v", field, got, err)
		}
	}
}

func TestAnswersInAnotherOrderOfFields(t *testing.T) {
	a := accountsAnswer(t, []string{"a"})
	b := accountsAnswer(t, []string{"no", "b"})
	answer, err := readAccountsAnswer(append(a, b...))
	if err != nil {
		t.Fatal(err)
	}
	if m, err := answer.decode(); err != nil || describe(m) != "[a b] [no] 7" {
		t.Errorf("got %v, %v", m, err)
	}
}

// If an answer lacks an account, the account must not count as unknown.
func TestIncompleteAnswersAreErrors(t *testing.T) {
	for name, of := range map[string][]string{"an account less": {"a"}, "one more": {"a", "b", "c"}, "another unknown": {"a", "b", "no"}} {
		answer, err := readAccountsAnswer(accountsAnswer(t, of))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := answer.split([]*accountRead{{ids: []string{"a"}}, {ids: []string{"b"}}}, []string{"a", "b"}); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if _, err := readAccountsAnswer(protowire.AppendTag(nil, accountsField, protowire.BytesType)); err == nil {
		t.Error("half a field: no error")
	}
}
