package main

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// run runs ballastbench, and returns its report and the folder of its results.
func run(t *testing.T, args ...string) (report, results string, err error) {
	t.Helper()
	var out strings.Builder
	results = t.TempDir()
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // PostgreSQL may run as another user
		t.Fatal(err)
	}
	cmd := command()
	cmd.SetArgs(append(args, "--dir", dir, "--out", results))
	cmd.SetOut(&out)
	cmd.SetErr(t.Output())
	err = cmd.ExecuteContext(t.Context())
	return out.String(), results, err
}

// smoke runs a benchmark at its smallest, on a ballastd that is built from this tree. The report
// must have each wanted text, in which # is a number above 0.
func smoke(t *testing.T, args string, want ...string) (results string) {
	t.Helper()
	report, results, err := run(t, strings.Fields(args+" --smoke --rounds 1")...)
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range want {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(text), "#", `[0.]*[1-9][\d.,]*`)
		if !regexp.MustCompile(pattern).MatchString(report) {
			t.Errorf("want %q in\n%s", text, report)
		}
	}
	return results
}

func TestSmoke(t *testing.T) {
	for _, c := range [][]string{
		{
			"compare lone unary-reads redis-pipe redis-float http --own-ids --accounts 100 --warmup 0s --duration 200ms " +
				"--beside raft,redis,no-tls",
			"| ballast | no-tls | redis-incrby | redis-script | raft |", "| p99, ms | # | # | # | # |",
			"| ballast-http | no-tls-http |",
		},
		{"charges --duration 500ms", "| HTTP, 64 callers | # |", "| Go, 256 callers | # |"},
		{"distance --round-trips 100ms --duration 1s", "| median lag, ms | # |", "the longest call, ms | # |"},
		{"elections --faults 0 --load 200ms", "full load: elections | "},
		{"failover killed-leader frozen-leader --callers go,http,redis", "| Go | # | # |", "| the election | # | # |"},
		{"readers --debits 2000", "their ratio | # |"},
		{"history --debits 30000 --accounts 1000 --stripe-ids", "bytes a debit | # |", "on that page | # |", "old id: median, ms | # |"},
		{"kinds", "| reversal | # |", "| one transfer, ns | # |"},
		{"memory --accounts 100 --grants", "bytes an account | # |"},
		{"prepaid --duration 100ms --keys 100", "| in the large organisation | in one of ten keys |"},
		{"reports --entries 3000", "| the report | an export |", "then: median, ms | # |"},
		{"reports --entries 3000 --priced", "| the revenue report, divided by that |  | # |"},
		{
			"snapshots --accounts 2000 --stripe-ids --beside redis",
			"snapshot: fetched, MB | # | # |", "accounts: fetched, MB | # |", "bytes a change | # |", "times the loading | # |",
		},
		{"stall --lengths 100ms", "of a leader, for 100ms: the longest call, ms | # |"},
		{"storm --accounts 100 --empty", "all have caught up after, s | # |"},
		{"tails --accounts 100 --rate half --steady 1s --resync 0s --away 0s", "three replicas: p99, ms | # |"},
	} {
		t.Run(strings.Fields(c[0])[0], func(t *testing.T) { smoke(t, c[0], c[1:]...) })
	}
}

// A row whose tool is missing passes only if the report names it.
func TestEachFeatureIsMeasuredOrNamed(t *testing.T) {
	t.Chdir("../..") // for the libraries
	report, _, err := run(t, strings.Fields("features --accounts 200 --duration 1ms --smoke --python false")...)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`\| import, command line \(row\)( \| \d[\d.,e+-]*){6} \|`,
		`\| hold and charge, Redis \(call\)( \| \d[\d.,e+-]*){6} \|`,
		`\| restore of an archive, ballastd `, `\| top-ups, worker `,
		`Not run with ballast: plan, Python. It needs a Python with the library's dependencies.`,
		`plan, TypeScript`, `plan, Java`, `PostgreSQL sink, worker`, `move from Redis: changes, worker`,
	} {
		if !regexp.MustCompile(want).MatchString(report) {
			t.Errorf("want %q in\n%s", want, report)
		}
	}
}

// The command itself fails unless the balances have moved by what each program has counted.
func TestCallersOfEachLanguage(t *testing.T) {
	t.Chdir("../..") // for the libraries
	for language, rows := range map[string][]string{
		"Python":     {"Python, asyncio: job", "Python, asyncio: meter", "Python, threads: job", "Python, threads: meter"},
		"FastAPI":    {"FastAPI: job"},
		"TypeScript": {"TypeScript: job", "TypeScript: meter"},
		"Java":       {"Java: job", "Java: balance"},
		"Go":         {"Go: job", "Go: meter"},
	} {
		t.Run(language, func(t *testing.T) {
			var want []string
			for _, row := range rows {
				want = append(want, "| "+row+" | # | # | # | # | # | # |", "| "+row+", 3 callers | # | # | # | # |")
			}
			smoke(t, "callers "+language+" --callers 1,3 --duration 10ms --warmup 0s", want...)
		})
	}
}

func TestOverloadDrivesPythonAndJava(t *testing.T) {
	t.Chdir("../..") // for the libraries
	for _, caller := range []string{"python", "python-threads", "java"} {
		t.Run(caller, func(t *testing.T) {
			smoke(t, "overload "+caller+" --members 1 --cpus 0 --loads 0.5 --duration 200ms --deadline 10s --recovery 0",
				"| goodput at 0.5x, share of the capacity | # |")
		})
	}
}

func TestTailsLeaveATable(t *testing.T) {
	results := smoke(t, "tails --accounts 200 --stripe-ids --rate 1000 --steady 2s --resync 1s --away 0s --beside redis",
		"resyncs finished in 1 s | # | # |")
	seconds, err := os.ReadFile(filepath.Join(results, "rate-1000-round-1.tsv"))
	if err != nil || bytes.Count(seconds, []byte("\n")) != 1+2*3 {
		t.Errorf("want a header, and a row for each subject and second: %v\n%s", err, seconds)
	}
}

func TestReplicasReturnFromBeyondTheLog(t *testing.T) {
	smoke(t, "tails --accounts 200 --rate 20000 --steady 0s --resync 0s --away 3s --beside redis",
		"return: all have caught up after, s | # | # |")
}

func TestOverloadLeavesAPlot(t *testing.T) {
	t.Chdir("../..") // for the Redis guide
	results := smoke(t, "overload limited-pool go go-redis --beside redis --cpus 0 --loads 0.5,1 --duration 200ms --deadline 10s --stop 100ms",
		"| capacity, calls a second | # | # |", "| elections | ", "5 s after a stop of 100ms, % | # | # |")
	var plot struct {
		Points []struct{} `xml:"g>circle"`
	}
	text, err := os.ReadFile(filepath.Join(results, "overload.svg"))
	if err := errors.Join(err, xml.Unmarshal(text, &plot)); err != nil || len(plot.Points) != 4*2 {
		t.Errorf("want a point for each caller, subject and load: %v\n%s", err, text)
	}
}

// The limit is far below what a quiet machine measures. Without load control, goodput falls to 0.
// A pool without a limit would overload the generator, which would then leave the servers stopped.
func TestAnOverloadedClusterKeepsItsGoodputAndItsLeader(t *testing.T) {
	const leastShare = 0.4
	t.Chdir("../..") // for the Redis guide
	report, results, err := run(t, strings.Fields("overload no-pool go go-redis --signals --cpus 0.2 --loads 2,5 --stop 0s --rounds 1")...)
	var figures struct {
		Tables []struct {
			Title string
			Rows  []struct {
				Figure string
				Values map[string][]float64
			}
		}
	}
	text, unread := os.ReadFile(filepath.Join(results, "report.json"))
	if err := errors.Join(err, unread, json.Unmarshal(text, &figures)); err != nil || len(figures.Tables) != 3 {
		t.Fatalf("%v\n%s", err, report)
	}
	for _, table := range figures.Tables {
		found := map[string]float64{}
		for _, row := range table.Rows {
			found[row.Figure] = row.Values["ballast"][0]
		}
		elections, counted := found["elections"]
		if found["goodput at 5x, share of the capacity"] < leastShare || elections > 0 || !counted {
			t.Errorf("%s: %v", table.Title, found)
		}
	}
	t.Log(report)
}

func TestWrongFlagsAreNamed(t *testing.T) {
	for _, line := range []string{
		"kinds --rounds 0", "tails --rate 0", "tails --rate most", "tails --beside etcd", "tails --steady -1s",
		"snapshots --accounts 0", "history --debits 5", "failover --callers cobol",
		"compare --duration 0s", "compare --beside etcd", "compare unknown", "storm --ballastd ./none",
		"storm --ballastd go --ballastd go", "overload --loads 0", "overload --signals", "tails --away -1s", "overload --libraries old=.",
		"distance --round-trips 0s", "distance --duration 0s", "features unknown", "features --accounts 5",
		"callers Cobol", "callers --callers 65", "callers --duration 0s", "callers --libraries old=.", "failover --libraries old=.",
	} {
		args := strings.Fields(line)
		report, _, err := run(t, args...)
		if err == nil || report != "" || !strings.Contains(err.Error(), strings.TrimLeft(args[1], "-")) {
			t.Errorf("%s: %v\n%s", line, err, report)
		}
	}
}
