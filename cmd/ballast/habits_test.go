package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAValueForAnotherCommandNamesTheRightFlag(t *testing.T) {
	t.Chdir(t.TempDir())
	f, s := booksSession(t)
	f.status.Members = []*ballastv1.Member{{Name: "node-1"}, {Name: "node-2"}}
	for line, want := range map[string]string{
		"export entries e.csv --after 2027-01-01":                 "Use --from",
		"export entries e.csv --from node-2":                      "use --member",
		"export entries e.csv --member yesterday":                 "The members are: node-1, node-2",
		"export accounts a.csv --at 17":                           "balance --at",
		"statement alice --from 17":                               "Use --after",
		"statement alice --until 17":                              "Use --before",
		"statement alice --after 2027-01-01":                      "Use --from",
		"statement alice --before 2027-01-01 --until 2027-02-01":  "Use --until",
		"statement alice --from node-2":                           "--endpoints",
		"report --from node-2 --member node-1":                    "use --member",
		"report --month 2027-01 --per child":                      "usage --per child",
		"report --month 2027-01 --per day,code":                   "usage --per",
		"usage alice --from 2027-01-01 --until 17":                "--before",
		"watch --to-newest --after 2027-01-01":                    "--day",
		"sink set hooks --after 2027-01-01":                       "--day",
		"sink webhook --name hooks --url nats://127.0.0.1:1":      "sink nats --url",
		"sink nats --name events --url http://127.0.0.1:1":        "sink webhook --url",
		"sink postgres --connect redis://:secret@127.0.0.1:1":     "import redis --connect",
		"import redis --connect postgres://a:secret@127.0.0.1:1/": "sink postgres --connect",
		"archive verify archive --until 17 --until-sequence 18":   "Use --until-sequence",
		"dropped list archive --until 17":                         "the time of that entry",
		"topup policy alice --expires 2028-01-01":                 "grant create --expires",
		"topup settle t succeeded --lease 1m":                     "lease --for",
		"clock advance --to 14d":                                  "Leave out --to",
		"cluster upgrade --to 2027-01-01":                         "clock advance --to",
		"cluster doctor --archive ./archive":                      "archive verify",
		"cluster recover --archive 127.0.0.1:1":                   "doctor --archive",
		"certs issue --client shop=writer --role reader":          "with --role",
		"each --id r --label a=1,b=2 -- credit 5":                 "Repeat --label",
		"account list --search ref=42":                            "Use --label",
		"report --from dec-2026":                                  "takes a time",
		"each --id r --search a=1 -- credit 5":                    "Use --label",
		"account list --label a=1,b=2,3":                          "Repeat --label",
		"token create shop --role archiver":                       "certs issue --role archiver",
	} {
		r := s.run(strings.Fields(line)...)
		if r.code != cli.ExitUsage || !strings.Contains(r.err, want) || strings.Contains(r.err, "secret") {
			t.Errorf("%s: exit %d, want %q in:\n%s", line, r.code, want, r.err)
		}
	}
	s.must("export", "entries", "e.csv", "--member", "node-2", "--after", "1", "--until", "3")
}

func TestMixUpsNameFlagsThatExist(t *testing.T) {
	root := newRoot(&cli.App{})
	for _, m := range mixUps {
		for command := range strings.SplitSeq(m.commands, ",") {
			cmd, _, err := root.Find(strings.Fields(command))
			if err != nil || cmd.CommandPath() != "ballast "+command || cmd.Flags().Lookup(m.flag) == nil {
				t.Errorf("there is no ballast %s --%s", command, m.flag)
			}
		}
	}
}

func TestOnlyARegularFileIsReplaced(t *testing.T) {
	t.Chdir(t.TempDir())
	_, s := booksSession(t)
	for _, err := range []error{
		os.WriteFile("rows.csv", []byte("id,account,amount,kind\n1,alice,1.00,credit\n"), 0o600), os.WriteFile("old.csv", nil, 0o600),
		syscall.Mkfifo("pipe", 0o600), os.Mkdir("folder", 0o700),
		os.Symlink("pipe", "to-pipe"), os.Symlink("nothing", "to-nothing"), os.Symlink("old.csv", "latest.csv"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	kindOf := func(path string) os.FileMode {
		info, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		return info.Mode().Type()
	}
	for _, command := range []string{
		"export accounts --force", "export entries --force", "backup --force", "debug bundle --force",
		"import rows.csv --ledger usd --report", "import rows.csv --ledger usd --dry-run --save-map",
	} {
		for _, path := range []string{"pipe", "folder", "to-pipe", "to-nothing"} {
			before := kindOf(path)
			r := s.run(append(strings.Fields(command), path)...)
			if r.code == cli.ExitDone || !strings.Contains(r.err, path) || kindOf(path) != before {
				t.Fatalf("%s %s: exit %d, and it is now %v\n%s", command, path, r.code, kindOf(path), r.err)
			}
		}
	}
	if r := s.run("export", "accounts", "latest.csv"); r.code != cli.ExitFailed || !strings.Contains(r.err, "--force") {
		t.Errorf("without --force: exit %d\n%s", r.code, r.err)
	}
	s.must("export", "accounts", "latest.csv", "--force")
	data, err := os.ReadFile("old.csv")
	if err != nil || !strings.Contains(string(data), "alice") || kindOf("latest.csv") != os.ModeSymlink {
		t.Errorf("the link is now %v, and its file has %q, %v", kindOf("latest.csv"), data, err)
	}
	if left, _ := filepath.Glob("*.incomplete"); left != nil {
		t.Errorf("left behind: %q", left)
	}
}

func TestAFlagIsNoValue(t *testing.T) {
	f, s := start(t)
	f.open("alice", 5000, 0)
	for line, want := range map[string]string{
		"debit alice 1 --id --overrun":          "write --id=--overrun",
		"debit alice 1 --id --reference call-1": "write --id=--reference",
		"debit alice 1 --id --reference=secret": "write --id=--reference=...",
		"debit alice 1 --id -o json":            "write --id=-o",
		"debit alice 1 --reference --raw":       "write --reference=--raw",
		"debit alice 1 --id --help":             "write --id=--help",
		"--endpoints --raw debit alice 1":       "write --endpoints=--raw",
		"hold create alice 1 --id --in-parts":   "write --id=--in-parts",
	} {
		r := s.run(strings.Fields(line)...)
		if r.code != cli.ExitUsage || !strings.Contains(r.err, want) || strings.Contains(r.err, "secret") {
			t.Errorf("%s: want %q: %+v", line, want, r)
		}
	}
	s.says("balance alice", "50.00")
	s.do("debit alice 1 --id=--overrun --raw", "debit alice 1 --reference --other", "debit alice 1 --raw --id one",
		"account create bob --ledger usd --floor -5")
	s.says("operation get -- --overrun", "alice")
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestAnUnwrittenAnswerNamesItsID(t *testing.T) {
	f, s := start(t)
	f.open("alice", 0, 0)
	s.in = `{"credit": {"account": "alice", "amount": 100}}`
	for _, line := range []string{"credit alice 1", "credit alice 1 -o json", "credit alice 1 -o csv", "apply -"} {
		var said strings.Builder
		code := run(t.Context(), strings.Fields(line+" --timeout 1m --endpoints "+s.endpoint),
			cli.Streams{In: strings.NewReader(s.in), Out: fullDisk{}, Err: &said})
		_, retry, _ := strings.Cut(said.String(), "run the same command with ")
		retry, _, _ = strings.Cut(retry, ".")
		if code != cli.ExitFailed || !strings.Contains(said.String(), "was applied, but") || retry == "" {
			t.Fatalf("%s: exit %d\n%s", line, code, &said)
		}
		s.do(line + " " + retry)
	}
	s.says("balance alice", " 4.00")
}
