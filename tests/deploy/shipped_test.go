package deploy

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

func TestTheReleaseIsBuiltWithTheNewestPatchOfGo(t *testing.T) {
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "../go.mod"))[1]
	wanted := regexp.MustCompile(`go-version: "` + minor + `".*\n *check-latest: true`)
	if !wanted.MatchString(read(t, "../.github/workflows/release.yaml")) {
		t.Errorf("release.yaml must match %s", wanted)
	}
}

func TestEveryLinkedLibraryHasItsLicence(t *testing.T) {
	text, err := tool(t, "bash", "bash", folder+"licenses.sh")
	must(t, err)
	for _, program := range []string{"ballast", "ballastd"} {
		info, err := buildinfo.ReadFile(filepath.Join(testbuild.Programs(t, program), program))
		must(t, err)
		if len(info.Deps) == 0 {
			t.Fatalf("%s names no libraries", program)
		}
		for _, library := range info.Deps {
			if !strings.Contains(string(text), "======== "+library.Path+"@") {
				t.Errorf("%s links %s, whose licence is missing", program, library.Path)
			}
		}
	}
	for _, file := range []string{"image.sh", "package.sh", "nfpm.yaml"} {
		if !strings.Contains(read(t, file), "THIRD-PARTY") {
			t.Errorf("%s does not ship the licences", file)
		}
	}
}

func TestTheImageTakesNoOldTimeZones(t *testing.T) {
	old := t.TempDir()
	must(t, os.WriteFile(filepath.Join(old, "tzdata.zi"), []byte("# version 2025c\n"), 0o600))
	withoutLegacy := t.TempDir()
	must(t, os.WriteFile(filepath.Join(withoutLegacy, "tzdata.zi"), []byte("# version 2026f\n"), 0o600))
	for from, says := range map[string]string{old: "are 2025c", t.TempDir(): "are missing", withoutLegacy: "tzdata-legacy"} {
		_, err := tool(t, "coreutils", "env", "ZONE_FILES="+from, folder+"zones.sh", t.TempDir())
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
	if !strings.Contains(read(t, "image.sh"), `deploy/zones.sh "$root/usr/share/zoneinfo"`) {
		t.Error("the image has no zone files where Go looks for them")
	}
}

// British Columbia has stayed at UTC-7 since 2026, which older zone files do not know.
func TestTheImageKnowsVancouversTime(t *testing.T) {
	zones := t.TempDir()
	_, err := tool(t, "bash", "bash", folder+"zones.sh", zones)
	if err != nil && strings.Contains(err.Error(), "the package tzdata") {
		t.Skip("a current tzdata is not installed")
	}
	must(t, err)
	rules, err := os.ReadFile(filepath.Join(zones, "America/Vancouver"))
	must(t, err)
	zone, err := time.LoadLocationFromTZData("America/Vancouver", rules)
	must(t, err)
	if begins := time.Date(2027, 1, 1, 0, 0, 0, 0, zone).UTC(); begins.Hour() != 7 {
		t.Errorf("January 2027 begins at %v", begins)
	}
}

func TestOnlyTheArchivesPodsGetItsServiceAccount(t *testing.T) {
	values := append(slices.Clone(everything), "archive.serviceAccountName=uploads")
	all, _ := render(t, values)
	own, _ := render(t, values, "--show-only=templates/archive.yaml", "--show-only=templates/workers.yaml")
	const line = `serviceAccountName: "uploads"`
	if strings.Count(all, line) != 2 || strings.Count(own, line) != 2 {
		t.Errorf("%d pods have the account, %d of them the archive's", strings.Count(all, line), strings.Count(own, line))
	}
	all, _ = render(t, append(values, "archive.verify.serviceAccountName=trials"))
	if strings.Count(all, line) != 1 || !strings.Contains(all, `serviceAccountName: "trials"`) {
		t.Error("the trial restore does not get an account of its own")
	}
}
