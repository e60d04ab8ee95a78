package brokers

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

var measure = flag.Int("measure", 0, "measure the sinks with this many entries")

// maxMemory is what a sink may take.
const maxMemory = 200e6

// TestMeasure compares each sink with ballast export entries, as A B B A. Then it runs the sink
// beside 256 callers. All processes share this machine, and each time includes the program's start.
func TestMeasure(t *testing.T) {
	if *measure == 0 {
		t.Skip("it takes minutes: add -measure ENTRIES")
	}
	eachBroker(t, func(t *testing.T, startBroker func() broker) {
		b := openBank(t, testcluster.Options{Config: map[string]string{"log_level": "info"}})
		must(t, b.load(256, *measure))
		_, entries := b.position("")
		export := func() {
			begun := time.Now()
			p := b.start("export", "entries", filepath.Join(t.TempDir(), "entries.ndjson"))
			<-p.Exited()
			p.wantExit(0)
			t.Logf("export:  %7.0f entries/s, %s", float64(entries)/time.Since(begun).Seconds(), p.cost(entries))
		}
		publish := func(name string) {
			to := startBroker()
			defer to.kill()
			begun := time.Now()
			sink, name := b.startSink(to, name)
			b.awaitPosition(name, entries)
			t.Logf("sink:    %7.0f entries/s, %s", float64(entries)/time.Since(begun).Seconds(), sink.cost(entries))
		}
		export()
		publish("first")
		publish("second")
		export()

		sink, name := b.startSink(startBroker(), "live", fmt.Sprint("--after=", entries))
		b.awaitSaved(name)
		begun := time.Now()
		must(t, b.load(256, *measure))
		loaded := time.Since(begun)
		at, newest := b.position(name)
		b.awaitSaved(name)
		t.Logf("callers: %7.0f entries/s for %.1f s; the sink was then %d entries behind, and had caught up %.2f s later; %s",
			float64(*measure)/loaded.Seconds(), loaded.Seconds(), newest-at, (time.Since(begun) - loaded).Seconds(), sink.cost(newest-entries))
	})
}

// cost stops a process, and describes its CPU time and its peak memory. The peak of an ended
// process would include the memory of this test, so that is left out.
func (p *process) cost(entries uint64) string {
	memory := ""
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID())) // missing if it has ended
	if _, line, running := strings.Cut(string(status), "VmHWM:"); running {
		kib, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
		must(p.t, err)
		memory = fmt.Sprintf(", at most %.0f MB", kib*1024/1e6)
		if kib*1024 > maxMemory {
			p.t.Errorf("the sink took %.0f MB", kib*1024/1e6)
		}
	}
	p.Stop(patience)
	<-p.Exited()
	cpu := p.State().UserTime() + p.State().SystemTime()
	return fmt.Sprintf("%.1f µs of CPU an entry%s", cpu.Seconds()*1e6/float64(entries), memory)
}
