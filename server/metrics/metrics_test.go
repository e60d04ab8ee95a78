package metrics_test

import (
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/status"
)

// everything are facts of a member of which all parts have something to tell.
func everything() status.Facts {
	return status.Facts{
		Raft: status.RaftFacts{
			State: raft.Leader, Term: 3, LeaderKnown: true, Commit: 9, Last: 9, Applied: 8, Voters: 3, Member: true,
		},
		Workers:         func() []*ballastv1.Worker { return []*ballastv1.Worker{{Kind: "topup", Name: "all"}} },
		EndingTokens:    func() map[string]int64 { return map[string]int64{"shop": 1} },
		CertificateEnds: time.Now().Add(time.Hour),
		Fitness:         health.Verdict{Unwell: map[raft.ServerID]unwell.Cause{"b/1": unwell.Disk}},
		Drift:           []string{"log_level"},
		Replaced:        time.Now(),
		Progress:        status.ProgressFacts{Phase: status.PhaseServing, Known: true, LagEntries: 1},
		Log:             &status.LogFacts{First: 1, Last: 9, Bytes: 900, Age: time.Minute},
		Snapshots:       &status.SnapshotFacts{Index: 7, At: time.Now()},
		Install:         &status.InstallFacts{PagesTotal: 10, PagesDone: 4, BytesLeader: 5, BytesOthers: 6},
		Transfers:       []status.TransferFacts{{To: "b"}, {To: "c", Waiting: true}},
		History:         status.HistoryFacts{Counted: true, Copies: 3},
		Journal:         &status.JournalFacts{Entries: 4, Bytes: 400},
		Verdict:         &leader.Verdict{Judgement: leader.Agreed, Index: 5},
		Scrub:           []status.ScrubFacts{{Part: "memory", Last: time.Now()}},
		Disk:            &status.DiskFacts{Volume: "/data/journal", Free: 1, Size: 2, Writable: true, Took: time.Millisecond},
		Memory:          &resources.MemoryUsage{Limit: resources.MemoryLimit{Bytes: 3}, Used: 2},
		Counts:          []resources.Count{{Resource: resources.Inodes, Used: 1, Limit: 9, Level: resources.Ample}},
		Connections:     []connlimit.Stats{{Name: "client", Open: 1, Limit: 9}},
		Callers: status.CallerFacts{
			AccessDigest: 1,
			Failures:     []callfailures.Series{{Total: 1}},
			Overload:     &callfailures.Overload{Busiest: []string{"10.0.0.9"}},
			Ending:       map[tlsauth.Identity]time.Time{{Role: tlsauth.Writer, Name: "shop"}: time.Now()},
		},
	}
}

var (
	typeLine   = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	sampleLine = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{([^}]*)\})? \S+$`)
	labelName  = regexp.MustCompile(`([a-z_]+)="`)
)

// A live registry answers a scrape with exactly the metrics of the list, of the kinds and with the
// labels that it says, and with those of the runtime and the process.
func TestScrapeHasEveryMetric(t *testing.T) {
	m := metrics.New()
	m.Collect(everything)
	m.Call("/x", codes.OK, time.Millisecond)
	m.Proposed(1, 2)
	text := scrape(m)
	kinds := map[string]string{}
	for _, line := range typeLine.FindAllStringSubmatch(text, -1) {
		kinds[line[1]] = line[2]
	}
	labels := map[string]string{}
	for _, line := range sampleLine.FindAllStringSubmatch(text, -1) {
		var names []string
		for _, l := range labelName.FindAllStringSubmatch(line[2], -1) {
			if l[1] != "le" {
				names = append(names, l[1])
			}
		}
		slices.Sort(names) // as Prometheus writes them
		labels[line[1]] = strings.Join(names, ",")
	}
	for _, d := range metrics.Definitions() {
		if kinds[d.Name] != string(d.Kind) {
			t.Errorf("%s: scraped as %q, defined as %s", d.Name, kinds[d.Name], d.Kind)
		}
		delete(kinds, d.Name)
		sample := d.Name
		if d.Kind == metrics.Histogram {
			sample += "_count"
		}
		want := slices.Sorted(slices.Values(d.Labels))
		if got, ok := labels[sample]; !ok || got != strings.Join(want, ",") {
			t.Errorf("%s: scraped with labels %q (%v), defined with %q", d.Name, got, ok, want)
		}
	}
	for name := range kinds {
		if !strings.HasPrefix(name, "go_") && !strings.HasPrefix(name, "process_") && !strings.HasPrefix(name, "promhttp_") {
			t.Errorf("%s is scraped and not in the list", name)
		}
	}
	if kinds["go_goroutines"] == "" || kinds["process_cpu_seconds_total"] == "" {
		t.Error("the runtime's and the process's metrics are not there")
	}
}

// A part that has nothing to tell leaves its metrics out instead of telling zeros.
func TestNothingIsToldOfWhatIsNotThere(t *testing.T) {
	m := metrics.New()
	m.Collect(func() status.Facts { return status.Facts{Raft: status.RaftFacts{SinceContact: -1}} })
	text := scrape(m)
	for _, absent := range []string{
		"ballast_log_bytes", "ballast_lag_entries", "ballast_disk_free_bytes", "ballast_certificate_left_seconds", "ballast_digest_verdict",
		"ballast_raft_last_contact_seconds",
	} {
		if strings.Contains(text, absent) {
			t.Errorf("%s is told of a member that does not know it", absent)
		}
	}
	for _, there := range []string{`ballast_raft_state{state="follower"} 1`, `ballast_install_pages{kind="total"} 0`} {
		if !strings.Contains(text, there) {
			t.Errorf("%q is missing in:\n%s", there, text)
		}
	}
}

// A member on a read-only file system has not measured its disk, and a system may name no memory
// limit. A 0 would look like a full disk, or like too little memory.
func TestUnknownFiguresAreLeftOut(t *testing.T) {
	m := metrics.New()
	m.Collect(func() status.Facts {
		return status.Facts{Disk: &status.DiskFacts{Problem: "read-only file system"}, Memory: &resources.MemoryUsage{Used: 2}}
	})
	text := scrape(m)
	for _, unknown := range []string{
		"ballast_disk_free_bytes", "ballast_disk_size_bytes", "ballast_disk_left_seconds", "ballast_disk_reserve_bytes",
		"ballast_disk_room", "ballast_disk_volume_info", "ballast_disk_probe_seconds", "ballast_memory_limit_bytes", "ballast_memory_room",
	} {
		if strings.Contains(text, "\n"+unknown) {
			t.Errorf("%s is reported, although it is unknown", unknown)
		}
	}
	for _, known := range []string{"ballast_disk_writable 0", "ballast_memory_used_bytes 2"} {
		if !strings.Contains(text, known) {
			t.Errorf("%q is missing", known)
		}
	}
}

func scrape(m *metrics.Metrics) string {
	w := httptest.NewRecorder()
	m.Handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	return w.Body.String()
}

func TestResultsAreCounted(t *testing.T) {
	applied, poor := format.Result{Code: format.CodeApplied}, format.Result{Code: format.CodeInsufficientFunds}
	m := metrics.New()
	m.Decided([]format.Result{applied, applied, {Code: format.CodeApplied, Replayed: true}, poor, applied, {Code: format.CodeNotSearched}})
	m.Decided([]format.Result{poor, {Code: format.CodeInsufficientFunds, Replayed: true}})
	text := scrape(m)
	for _, want := range []string{
		`results_total{result="applied"} 3`, `results_total{result="insufficient_funds"} 2`, `results_total{result="conflict"} 0`,
		`replays_total 2`,
	} {
		if !strings.Contains(text, "\nballast_"+want+"\n") {
			t.Errorf("%s is missing", want)
		}
	}
}
