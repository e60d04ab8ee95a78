package conditions

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const root = "../../"

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRowsAreComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, k := range All() {
		if seen[k.Name] || !regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`).MatchString(k.Name) {
			t.Errorf("the name %q is used twice, or is not lower-case words with hyphens", k.Name)
		}
		seen[k.Name] = true
		if k.Severity < Note || k.Severity > Critical || k.Cause == "" || k.Do == "" || !strings.HasPrefix(k.DoNot, "do not ") {
			t.Errorf("%s lacks its severity, its cause, what to do, or what not to do", k.Name)
		}
		if _, err := os.Stat(root + k.Runbook); err != nil {
			t.Errorf("%s: %v", k.Name, err)
		}
	}
}

// productSource returns the Go code of all packages that use the table, without tests.
func productSource(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	for _, folder := range []string{"cmd", "doors", "internal", "server", "views"} {
		err := filepath.WalkDir(root+folder, func(name string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
				if text := read(t, name); strings.Contains(text, "conditions") && !strings.HasSuffix(name, "conditions/table.go") {
					all.WriteString(text)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all.String()
}

// The compiler refuses a detector without a row, unless the detector builds its condition by hand.
func TestEveryConditionHasARowAndADetector(t *testing.T) {
	source := productSource(t)
	if byHand := regexp.MustCompile(`(\bCheck: +"|\.Check(, [\w.]+)* = |[^*]conditions\.Kind\{).*`).FindAllString(source, -1); byHand != nil {
		t.Errorf("conditions without a row: %q", byHand)
	}
	rows := regexp.MustCompile(`(\w+) += define\(`).FindAllStringSubmatch(read(t, "table.go"), -1)
	if len(rows) != len(All()) {
		t.Fatalf("table.go has %d of the %d rows", len(rows), len(All()))
	}
	for i, k := range All() {
		if len(k.Alerts) == 0 && !regexp.MustCompile(`\b`+rows[i][1]+`(\.New\(|,|\n)`).MatchString(source) {
			t.Errorf("neither code nor an alert detects %s", k.Name)
		}
	}
}

func names(list []Condition) (names []string) {
	for _, c := range list {
		names = append(names, c.Member+" "+c.Check)
	}
	return names
}

func TestAStatusHasItsConditionsAsValuesAndInWords(t *testing.T) {
	s := &ballastv1.StatusResponse{
		Name: "a", Activity: "follows b", Phase: ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG,
		Disk:   &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_TIGHT, Problem: "input/output error"},
		Memory: &ballastv1.MemoryStatus{Room: ballastv1.MemoryRoom_MEMORY_ROOM_LOW},
	}
	Report(s, []Condition{NotReplicating.New("it is stuck").About("c")})
	want := []string{"a catching-up", "a disk-not-writable", "a disk-low", "a memory-low", "c not-replicating"}
	if got := names(Of(s)); !slices.Equal(got, want) {
		t.Errorf("the conditions are %q, want %q", got, want)
	}
	for _, clause := range []string{"follows b; ", "; its disk is tight", "; its memory is low", "; c: it is stuck: " + NotReplicating.Do} {
		if !strings.Contains(s.GetState(), clause) {
			t.Errorf("the state lacks %q: %s", clause, s.GetState())
		}
	}
}

func TestAConditionOfANewerMemberKeepsItsRemedy(t *testing.T) {
	got := Of(&ballastv1.StatusResponse{Name: "a", Activity: "leads", Conditions: []*ballastv1.Condition{
		{Name: "from-the-future", Severity: 9, What: "it is odd", Do: "mend it"},
	}})
	if len(got) != 1 || got[0].String() != "a: it is odd: mend it" || got[0].Severity.String() != "critical" {
		t.Errorf("got %+v", got)
	}
}

func TestCertificateMarginsShrinkWithAShortLife(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		life, left time.Duration
		want       string
	}{
		{90 * day, 29 * day, ""}, // cert-manager has just become due
		{365 * day, 61 * day, ""},
		{365 * day, 59 * day, "warning certificate-ending"},
		{365 * day, 6 * day, "critical certificate-ending"},
		{365 * day, -time.Minute, "critical certificate-ended"},
		{16 * time.Hour, 5 * time.Hour, ""},
		{16 * time.Hour, 3 * time.Hour, "warning certificate-ending"},
		{16 * time.Hour, 59 * time.Minute, "critical certificate-ending"},
	} {
		got := ""
		for _, found := range OfCertificate(now.Add(c.left-c.life), now.Add(c.left), now) {
			got += found.Severity.String() + " " + found.Check
		}
		if got != c.want {
			t.Errorf("%v left of %v: %q, want %q", c.left, c.life, got, c.want)
		}
	}
}

// The doctor prints every remedy, so none may send its reader to the doctor.
func TestNoRemedyNamesTheDoctor(t *testing.T) {
	for _, k := range All() {
		if strings.Contains(k.Do, "doctor") {
			t.Errorf("%s: %s", k.Name, k.Do)
		}
	}
}
