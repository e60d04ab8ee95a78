package main

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

func TestAMixUpWithOneReadingIsCorrected(t *testing.T) {
	for line, want := range map[string]string{ // an empty line means no change
		"-o csv statement --before=2027-01-01 ann":     "-o csv statement --until 2027-01-01 ann",
		"report --from node-2 --label a=1,b=2":         "report --member node-2 --label a=1 --label b=2",
		"archive verify archive --until 17":            "archive verify archive --until-sequence 17",
		"account ls --label a=1,b=2 --label c=3":       "account ls --label a=1 --label b=2 --label c=3",
		"certs issue --client shop=writer":             "certs issue --client shop --role writer",
		"certs issue --member n=a --host b":            "certs issue --member n --host a --host b",
		"certs issue --client ops=operator --client b": "",
		"statement ann --before 17":                    "",
		"statement -- --before=2027-01-01":             "",
		"account list --label name=Smith,Jones":        "",
		"account create ann --label a=1,b=2":           "",
		"cluster restore plan --until 17":              "",
	} {
		var said strings.Builder
		a := &cli.App{Err: &said}
		root := newRoot(a)
		got := correctMixUps(a, root, strings.Fields(line))
		if strings.Join(got, " ") != cmp.Or(want, line) || strings.HasPrefix(said.String(), "Reading ") != (want != "") {
			t.Errorf("%s became %q, want %q. It said: %s", line, got, want, &said)
		}
		cmd, words, _ := root.Find(got)
		if err := cmd.ParseFlags(words); err != nil {
			t.Errorf("%q: %v", got, err)
		}
	}
}

func FuzzCommandsThatMoveMoneyAreNotCorrected(f *testing.F) {
	f.Add("--label a=1,b=2 --search=c=3 --before 2027-01-01 --id")
	a := &cli.App{Err: io.Discard}
	root := newRoot(a)
	f.Fuzz(func(t *testing.T, flags string) {
		correctMixUps(a, root, strings.Split("report "+flags, " ")) // must not panic
		for _, command := range []string{"each ", "debit ", "import "} {
			words := strings.Split(command+flags, " ")
			if got := correctMixUps(a, root, words); !slices.Equal(got, words) {
				t.Errorf("%q became %q", words, got)
			}
		}
	})
}
