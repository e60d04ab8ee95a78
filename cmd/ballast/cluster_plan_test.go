package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
)

// TestPlanOfTwo says that two members are no better than one.
func TestPlanOfTwo(t *testing.T) {
	_, s := start(t)
	for hosts, warned := range map[string]bool{"10.0.0.1,10.0.0.2": true, "10.0.0.1,10.0.0.2,10.0.0.3": false} {
		r := s.run("cluster", "plan", "--name", "bank", "--hosts", hosts, "--out", filepath.Join(t.TempDir(), "plan"))
		if r.code != cli.ExitDone || strings.Contains(r.err, "two members survive no failure") != warned {
			t.Errorf("%s: exit %d\n%s", hosts, r.code, r.err)
		}
	}
}

func TestPlanPutsASharedHostIntoEveryCertificate(t *testing.T) {
	s, out := offline(t), t.TempDir()
	plan := []string{"cluster", "plan", "--name", "n", "--hosts", "a,b", "--out", out}
	s.done(append(plan, "--shared-host", "ballast.example.com")...)
	for member, want := range map[string]string{"n-1": "a ballast.example.com", "n-2": "b ballast.example.com"} {
		if got := shown(t, s.done("certs", "show", out+"/"+member+"/member.crt", "-o", "json")).Hosts; strings.Join(got, " ") != want {
			t.Errorf("%s has the hosts %q", member, got)
		}
	}
	s.done("cluster", "plan", "--hosts", "a,c", "--out", out)
	if got := shown(t, s.done("certs", "show", out+"/n-3/member.crt", "-o", "json")).Hosts; strings.Join(got, " ") != "c ballast.example.com" {
		t.Errorf("the new host has the names %q", got)
	}
	s.done("cluster", "plan", "--shared-host", "lb", "--out", out)
	got := shown(t, s.done("certs", "show", out+"/n-1/member.crt", "-o", "json")).Hosts
	if strings.Join(got, " ") != "a ballast.example.com lb" {
		t.Errorf("after another shared host, a member has the names %q", got)
	}
}

func TestPlanChecksTheWorkersFlags(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "workers.toml")
	for flags, want := range map[string]int{
		"--kind all": cli.ExitDone, "--kinds all": cli.ExitUsage, "--lease soon": cli.ExitUsage, "all": cli.ExitUsage,
	} {
		if err := os.WriteFile(file, []byte(`webhook = {target = "https://shop.example", flags = "`+flags+`"}`), 0o600); err != nil {
			t.Fatal(err)
		}
		if r := offline(t).run("cluster", "plan", "--name", "n", "--hosts", "a,b,c", "--workers", file, "--out", dir); r.code != want {
			t.Errorf("%s: exit %d, %s", flags, r.code, r.err)
		}
	}
}

func TestPlanNamesTheCommandThatReplacesTheMember(t *testing.T) {
	s, out := offline(t), t.TempDir()
	for _, step := range []struct{ hosts, want string }{
		{"a,b,c", ""},
		{"a,d,c", "ballast members replace n-2 d:7421"},
		{"a,d", "ballast members remove n-3"},
	} {
		r := s.run("cluster", "plan", "--name", "n", "--hosts", step.hosts, "--out", out)
		if r.code != cli.ExitDone || !strings.Contains(strings.Join(strings.Fields(r.err), " "), step.want) {
			t.Errorf("%s: exit %d, want %q in\n%s", step.hosts, r.code, step.want, r.err)
		}
	}
}

func TestGuessesLeadToTheRestore(t *testing.T) {
	for guess, want := range map[string]string{
		"restore": "cluster restore", "restore bank.backup": "ballastd restore", "archive restore": "cluster restore",
		"backup restore": "cluster restore", "backup restore bank.backup": "cluster restore", "backup list": "./list",
	} {
		if r := offline(t).run(strings.Fields(guess)...); r.code != cli.ExitUsage || !strings.Contains(r.err, want) {
			t.Errorf("%s: exit %d, %s", guess, r.code, r.err)
		}
	}
}
