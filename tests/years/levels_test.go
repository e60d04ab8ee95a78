package years

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/procstat"
)

const mebibyte = 1 << 20

// figures are one month's measurements, by the names in levels.
type figures map[string]float64

// levels says by which share, and by how much more, each figure may rise from month 15 to month 24.
// Figures of a member are the veteran's. The buckets of histograms do not count as series.
var levels = []struct {
	name        string
	share, more float64
	// swing is the number of months whose values make one level, and of computes that level.
	swing int
	of    func(values []float64) float64
}{
	// Closed accounts, refunds, disputes and the grants that have paid for those stay forever.
	{"state MiB", 0.05, 0, 1, floor},
	{"heap MiB", 0.05, 2, 3, floor},
	{"resident MiB", 0.15, 0, 3, mean},
	{"goroutines", 0, 6, 3, floor},
	{"open files", 0, 4, 3, floor},
	{"series", 0, 10, 3, floor},
	// A month adds 13 MiB to the newest segment, so a measurement can miss the floor by that much.
	// If nothing expired, the floor would rise by 22 MiB.
	{"history MiB", 0.05, 13, 5, floor},
	{"snapshots MiB", 0.1, 2, 3, floor},
	{"log MiB", 0, 72, 3, floor}, // a file of 64 MiB is allocated at once
	{"archive MiB", 0.1, 0, 5, floor},
	{"restart s", 0.5, 1, 3, floor},
	{"workers' MiB", 0.15, 0, 3, mean},
	{"workers' files", 0, 4, 3, floor},
}

func (f figures) String() string {
	var parts []string
	for _, level := range levels {
		parts = append(parts, fmt.Sprintf("%s %.4g", level.name, math.Round(10*f[level.name])/10))
	}
	return strings.Join(parts, ", ")
}

// floor is the level of a figure that snapshots and expiries make swing. Only a leak raises it.
func floor(values []float64) float64 { return slices.Min(values) }

// mean is the level of a figure that dips by chance, as when a process returns memory to Linux.
func mean(values []float64) (m float64) {
	for _, value := range values {
		m += value / float64(len(values))
	}
	return m
}

// checkLevels compares each figure's level from month 15 on with its level up to month 24.
func checkLevels(t *testing.T, measured []figures) {
	t.Helper()
	for _, level := range levels {
		var values []float64
		for _, f := range measured[14:] {
			values = append(values, f[level.name])
		}
		before, after := level.of(values[:level.swing]), level.of(values[len(values)-level.swing:])
		if before <= 0 || after > before*(1+level.share)+level.more {
			t.Errorf("%s does not stay level: it has gone from %.1f to %.1f", level.name, before, after)
		}
	}
}

func (s *shop) measure() figures {
	const roomForIDs = 158
	// The manual counts pauses apart, and a customer gets at most one.
	pauses := float64(s.deeds[pauseWithoutPolicy]) * s.sizeInManual(`first chargeback\s+also takes ([\d,]+) bytes`)
	for _, name := range []string{"heap", "goroutine"} {
		profile := s.page("/debug/pprof/" + name + "?gc=1")
		must(s.t, os.WriteFile(filepath.Join(s.t.ArtifactDir(), s.today()+"."+name), []byte(profile), 0o600))
	}
	metrics := map[string]float64{}
	for line := range strings.Lines(s.page("/metrics")) {
		if i := strings.LastIndexByte(line, ' '); !strings.HasPrefix(line, "#") && !strings.Contains(line, "_bucket{") {
			value, err := strconv.ParseFloat(strings.TrimSpace(line[i:]), 64)
			must(s.t, err)
			metrics[line[:i]] = value
		}
	}
	data := s.veteran().DataDir()
	f := figures{
		"state MiB":     metrics["ballast_memory_state_bytes"]/mebibyte - roomForIDs - pauses,
		"heap MiB":      metrics["go_memstats_heap_alloc_bytes"] / mebibyte,
		"resident MiB":  metrics["process_resident_memory_bytes"] / mebibyte,
		"goroutines":    metrics["go_goroutines"],
		"open files":    metrics["process_open_fds"],
		"series":        float64(len(metrics)),
		"history MiB":   mebibytesIn(data, "journal") + mebibytesIn(data, "derived"),
		"snapshots MiB": mebibytesIn(data, "snapshots"),
		"log MiB":       mebibytesIn(data, "raft"),
		"archive MiB":   mebibytesIn(s.archive),
		"restart s":     s.lastRestart.Seconds(),
	}
	for name, worker := range s.workers {
		files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", worker.PID()))
		if err != nil {
			s.t.Fatalf("%s: the worker %s has ended: %v", s.today(), name, err)
		}
		f["workers' files"] += float64(len(files))
		f["workers' MiB"] += float64(procstat.Resident([]int{worker.PID()})) / mebibyte
	}
	return f
}

// page gets a page from the veteran's operator address.
func (s *site) page(path string) string {
	pair, err := tls.LoadX509KeyPair(s.operator.Certificate, s.operator.Key)
	must(s.t, err)
	authority, err := os.ReadFile(s.operator.CA)
	must(s.t, err)
	config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(authority)
	request, err := http.NewRequestWithContext(s.ctx(), http.MethodGet, "https://"+s.veteran().OperatorAddress+path, nil)
	must(s.t, err)
	answer, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
	must(s.t, err)
	body, err := io.ReadAll(answer.Body)
	must(s.t, answer.Body.Close())
	if err != nil || answer.StatusCode != http.StatusOK {
		s.t.Fatalf("%s: %s, %v: %s", path, answer.Status, err, body)
	}
	return string(body)
}

// mebibytesIn adds up a folder's files, without those that are deleted meanwhile.
func mebibytesIn(path ...string) (sum float64) {
	_ = filepath.Walk(filepath.Join(path...), func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			sum += float64(info.Size()) / mebibyte
		}
		return nil
	})
	return sum
}

// sizeInManual returns the bytes that a pattern finds on the page about sizing, in MiB.
func (s *shop) sizeInManual(pattern string) float64 {
	manual, err := os.ReadFile("../../docs/operating/sizing.md")
	must(s.t, err)
	match := regexp.MustCompile(pattern).FindSubmatch(manual)
	if match == nil {
		s.t.Fatalf("the manual has no figure that matches %s", pattern)
	}
	bytes, err := strconv.ParseFloat(strings.ReplaceAll(string(match[1]), ",", ""), 64)
	must(s.t, err)
	return bytes / mebibyte
}

// checkSizing sizes a member for the shop's customers, as the manual says. The table leaves out
// the holds that have just ended. The first month's state stands in for those.
func (s *shop) checkSizing(f, first figures) {
	accounts := map[tariff]int{plain: s.deeds["key"] + len(s.erased)}
	for _, c := range s.open {
		accounts[c.tariff]++
	}
	var state float64
	for row, count := range accounts {
		state += float64(count) * s.sizeInManual(string(row)+` \| ([\d,]+)`)
	}
	status, err := s.veteran().Status(s.ctx())
	must(s.t, err)
	sinks, err := s.client.Sinks(s.ctx(), "")
	must(s.t, err)
	const newestSegment = 64 // it is not compressed yet
	entry := s.sizeInManual(`its capture take (\d+) each`) + s.sizeInManual(`or (\d+) if a subaccount pays with codes`)
	history := float64(sinks.GetNewestSequence()-status.GetOldestSequence())*entry + newestSegment
	for name, most := range (figures{
		"state MiB": state + first["state MiB"], "resident MiB": 1.6*state + 1024,
		"history MiB": history, "snapshots MiB": 3 * state, "log MiB": 1024,
	}) {
		if f[name] > most {
			s.t.Errorf("%s: %s is %.1f, and the manual's sizing gives %.1f", s.today(), name, f[name], most)
		}
	}
}
