package sdk

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// storedCharge is version 1 of a pending charge, as Python and TypeScript have stored it. NAME is
// its id and its account.
const storedCharge = `{"version":1,"id":"NAME","account":"NAME","amount":"0.40","hold":"made","details":{"reference":"chat-7"},` +
	`"capture":{"reference":"chat-7","id":"NAME/charge","amount":"0.40"}}`

// store writes storedCharge into a directory. Such a file has its origin as the first of two fields
// with the name version, or has no origin.
func store(t *testing.T, directory, id, account, url string) {
	bill := strings.NewReplacer(`"account":"NAME"`, `"account":"`+account+`"`, "NAME", id).Replace(storedCharge)
	if url != "" {
		bill = fmt.Sprintf(`{"version":{"urls":[%q],"other_urls":[]},`, url) + bill[1:]
	}
	write(t, directory, fmt.Sprintf("%.16x.charge", sha256.Sum256([]byte(id))), bill)
}

func TestStoredChargesStayReadable(t *testing.T) {
	t.Parallel()
	all, s := libraries(t), openShop(t, testcluster.Options{Members: 1})
	for _, l := range all {
		if l.name == "go" { // it has files of its own
			continue
		}
		s.open(t, l.name, "usd", 1_00, 0)
		directory := t.TempDir()
		worker := l.start(t, patience, append([]string{"BALLAST_CHARGES_DIR=" + directory}, s.env...)...)
		must(t, worker.do(call{Call: "begin", Job: l.name, ID: l.name, Account: l.name, Amount: "0.50"}).is(done))
		store(t, directory, l.name, l.name, "http://"+s.cluster.Member(1).HTTPAddress)
		s.awaitBalance(t, l.name, "0.60")
		worker.kill(t)
	}
}

func TestAChargeWithoutAClusterGoesOnlyToItsAddresses(t *testing.T) {
	t.Parallel()
	all, s := libraries(t), openShop(t, testcluster.Options{Members: 1})
	own := "http://" + s.cluster.Member(1).HTTPAddress
	for _, l := range all {
		if l.name == "go" {
			continue
		}
		s.open(t, l.name, "usd", 1_00, 0)
		directory := t.TempDir()
		for id, url := range map[string]string{"own": own, "foreign": "http://127.0.0.1:1", "unknown": ""} {
			store(t, directory, l.name+"-"+id, l.name, url)
		}
		ageCharges(t, directory, 3)
		l.start(t, patience, append([]string{"BALLAST_CHARGES_DIR=" + directory}, s.env...)...).close(t)
		ageCharges(t, directory, 2)
		s.awaitBalance(t, l.name, "0.60")
	}
}

// The reader has another address, so only the cluster's id lets it send the charges.
func TestPythonAndTypeScriptSendEachOthersCharges(t *testing.T) {
	t.Parallel()
	all := slices.DeleteFunc(libraries(t), func(l library) bool { return !l.speaksHTTP() })
	s := openShop(t, testcluster.Options{Members: 1})
	for i, writer := range all {
		s.open(t, writer.name, "usd", 1_00, 0)
		directory := t.TempDir()
		s.leaveCharges(t, writer, directory,
			call{Account: writer.name, Amount: "0.101", Rounding: "up"}, call{Account: writer.name, Amount: "0.20"})
		ageCharges(t, directory, 2)
		all[(i+1)%len(all)].start(t, patience, append(s.throughTunnel(t), "BALLAST_CHARGES_DIR="+directory)...).close(t)
		s.awaitBalance(t, writer.name, "0.69")
	}
}

// leaveCharges lets a worker reach the cluster, make charges in an outage, and die.
func (s *shop) leaveCharges(t *testing.T, l library, directory string, charges ...call) {
	t.Helper()
	worker := l.start(t, time.Second, append([]string{"BALLAST_CHARGES_DIR=" + directory}, s.env...)...)
	must(t, until(t, "the worker reaches the cluster", func(context.Context) error {
		return worker.do(call{Call: "balance", Account: charges[0].Account}).is(done)
	}))
	s.killAll(t)
	for _, charge := range charges {
		charge.Call = "charge"
		must(t, worker.do(charge).is(pending))
	}
	worker.kill(t)
	must(t, s.cluster.StartAll())
	_, err := s.operator.Account(t.Context(), charges[0].Account)
	must(t, err)
}

// throughTunnel returns an environment with other addresses for a cluster of one.
func (s *shop) throughTunnel(t *testing.T) []string {
	url, endpoint := tunnel(t, s.cluster.Member(1))
	return []string{"BALLAST_URL=" + url, "BALLAST_ENDPOINTS=" + endpoint}
}

// A client creates its directory, and sends its cluster's charges in it.
func TestOurProgramsIgnoreTheDirectory(t *testing.T) {
	t.Parallel()
	directory := filepath.Join(t.TempDir(), "charges")
	variable := "BALLAST_CHARGES_DIR=" + directory
	s := openShop(t, testcluster.Options{Members: 1, Env: []string{variable}})
	ballast := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	newShell(t, append(s.env, variable)...).run(".", ballast, "account", "create", "ann", "--ledger", "usd")
	if _, err := os.Stat(directory); !os.IsNotExist(err) {
		t.Errorf("a door or the command line has made the directory: %v", err)
	}
	callers := newShell(t).run(inRepository(t, "."), "grep", "-rl", "--include=*.go", "--exclude=*_test.go", `\bclient\.New(`,
		"admin", "archive", "cmd", "doors", "internal", "migrate", "server", "tools/bench", "views", "workers", "client/ballasttest")
	for file := range strings.FieldsSeq(callers) {
		source, err := os.ReadFile(inRepository(t, file))
		must(t, err)
		if strings.Count(string(source), "client.New(") > strings.Count(string(source), "client.WithoutChargesDir()") {
			t.Errorf("%s makes a client without WithoutChargesDir", file)
		}
	}
}

// TestAShortProgramSendsAStoredCharge ends at once, and never closes its client.
func TestAShortProgramSendsAStoredCharge(t *testing.T) {
	t.Parallel()
	all, s := libraries(t), openShop(t, testcluster.Options{Members: 1})
	for _, l := range all {
		if l.name == "go" { // only Close can tell it that the program ends
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			s.open(t, l.name, "usd", 1_00, 0)
			directory := t.TempDir()
			store(t, directory, l.name, l.name, "http://"+s.cluster.Member(1).HTTPAddress)
			ageCharges(t, directory, 1)
			l.start(t, patience, append([]string{"BALLAST_CHARGES_DIR=" + directory, "DRIVER_ENDS_UNCLOSED=1"}, s.env...)...).close(t)
			ageCharges(t, directory, 0)
			s.awaitBalance(t, l.name, "0.60")
		})
	}
}

// TestTwoClustersShareADirectory gives the services of two clusters one directory. Both clusters
// have the account, so either would book the other's charges.
func TestTwoClustersShareADirectory(t *testing.T) {
	t.Parallel()
	for _, l := range libraries(t) {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			shareDirectory(t, l)
		})
	}
}

func shareDirectory(t *testing.T, l library) {
	options := testcluster.Options{Members: 1}
	production, staging := openShop(t, options), openShop(t, options)
	directory := t.TempDir()
	// run starts and ends a service, and expects so many files afterwards.
	run := func(env []string, files int) (log string) {
		t.Helper()
		log = l.start(t, patience, append([]string{"BALLAST_CHARGES_DIR=" + directory}, env...)...).close(t)
		ageCharges(t, directory, files)
		return log
	}
	production.open(t, "ann", "usd", 100_00, 0)
	staging.open(t, "ann", "usd", 100_00, 0)

	production.leaveCharges(t, l, directory, call{ID: "job-1", Account: "ann", Amount: "1.00"})
	ageCharges(t, directory, 1)
	if log := run(staging.env, 1); strings.Count(log, "several-clusters") != 1 {
		t.Errorf("want one warning that names the way to hand a charge over:\n%s", log)
	}

	t.Log("Both clusters have a pending charge with one id.")
	staging.leaveCharges(t, l, directory, call{ID: "job-1", Account: "ann", Amount: "40.00"})
	ageCharges(t, directory, 2)
	run(staging.env, 1)
	staging.awaitBalance(t, "ann", "60.00")

	t.Log("A worker that has never reached its cluster knows only its addresses.")
	production.killAll(t)
	blind := l.start(t, 200*time.Millisecond, append([]string{"BALLAST_CHARGES_DIR=" + directory}, production.env...)...)
	must(t, blind.do(call{Call: "charge", ID: "job-2", Account: "ann", Amount: "2.00"}).is(pending))
	blind.kill(t)
	must(t, production.cluster.StartAll())
	ageCharges(t, directory, 2)
	run(staging.env, 2)
	run(production.throughTunnel(t), 1)
	production.awaitBalance(t, "ann", "99.00")
	run(production.env, 0)
	production.awaitBalance(t, "ann", "97.00")

	t.Log("An operator hands a charge over.")
	production.leaveCharges(t, l, directory, call{ID: "job-3", Account: "ann", Amount: "4.00"})
	request, err := os.ReadFile(onlyFile(t, directory, "*charge"))
	must(t, err)
	must(t, l.start(t, patience, staging.env...).do(call{Call: "repeat", Account: "ann", Request: string(request)}).is(done))
	staging.awaitBalance(t, "ann", "56.00")
	production.awaitBalance(t, "ann", "97.00")
}

// ageCharges expects so many files, and makes them old enough for other processes.
func ageCharges(t *testing.T, directory string, want int) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(directory, "*"))
	if must(t, err); len(files) != want {
		t.Fatalf("the directory has %q, want %d files", files, want)
	}
	for _, file := range files {
		must(t, os.Chtimes(file, time.Time{}, time.Now().Add(-time.Minute)))
	}
}
