//go:build compat

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var external = regexp.MustCompile(`(?m)^package \w+_test$`)

// TestReleasedTestsOfTheClient runs the released commit's tests of the client library with this
// tree's library. They are programs written against it that also say what it must do.
func TestReleasedTestsOfTheClient(t *testing.T) {
	eachReleasedSuite(t, v010, testReleasedTestsOfTheClient)
}

func testReleasedTestsOfTheClient(t *testing.T, r release) {
	source, replaced := r.source(t), map[string]string{} // what the compiler reads in place of a file; "" for nothing
	for _, dir := range []string{"client", "client/topup"} {
		here, err := filepath.Abs(filepath.Join("../..", dir))
		must(t, err)
		ours, err := filepath.Glob(filepath.Join(here, "*_test.go"))
		must(t, err)
		for _, file := range ours {
			replaced[file] = ""
		}
		theirs, err := filepath.Glob(filepath.Join(source, dir, "*_test.go"))
		must(t, err)
		for _, file := range theirs {
			text, err := os.ReadFile(file)
			must(t, err)
			if external.Match(text) {
				replaced[filepath.Join(here, filepath.Base(file))] = withoutOutdatedDetails(t, text)
			}
		}
	}
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	must(t, err)
	must(t, os.WriteFile(overlay, text, 0o600))
	command(t, "../..", "go", "test", "-count=1", "-vet=off", "-skip", correctedTest+"|"+probeTest, "-overlay", overlay,
		"./client", "./client/topup")
}

// correctedTest expects a result that has been corrected: an operator's change failed once if the
// first endpoint was dead. This tree's test of that name checks everything else that it does.
const correctedTest = "^TestChangesLeaveADeadMember$"

// probeTest has a fake member that answers only after three probes in the form of GetAccounts. The
// client probes with Status. This tree's test of that name checks that a long read is sent once.
const probeTest = "^TestALongReadIsNotCutOffWhileItsMemberAnswers$"

// outdatedDetails adapts what released tests expect to today's results.
var outdatedDetails = strings.NewReplacer(
	`WithPrice(1, "usd")`, `WithPrice(1, "dollar")`, // the example of a wrong currency in 0.4.0 is valid
	`hold.ID()+"/late"`, `hold.ID()+"/charge"`, // the id of the charge of an expired hold
	`!strings.Contains(added, "uncharged amount")`, `false`, // no message advises a debit of a write-off
)

// withoutOutdatedDetails returns the path of a copy of a released test.
func withoutOutdatedDetails(t *testing.T, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "released_test.go")
	must(t, os.WriteFile(path, []byte(outdatedDetails.Replace(string(text))), 0o600))
	return path
}
