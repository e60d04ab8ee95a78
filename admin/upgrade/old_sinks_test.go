package upgrade

import (
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOnlyOldSinksAreNamed(t *testing.T) {
	for version, old := range map[string]bool{"": true, "0.8.0+295f951c": true, "0.9.0+abc": false, "0.10.0": false, "1.0.0": false} {
		if got, running := OldSinks(mailSink(version), 8, 10); strings.Contains(got, "webhook mail runs") != old || running != old {
			t.Errorf("version %q: %q", version, got)
		}
	}
	list := mailSink("0.8.0")
	list.Workers[0].Kind = "topup"
	if got, _ := OldSinks(list, 8, 11); got != "" {
		t.Errorf("a top-up worker reads no entries: %q", got)
	}
}

func TestVersion11NamesTheSinksBefore0_12(t *testing.T) {
	for version, old := range map[string]bool{"0.8.0": true, "0.11.0+e5dd3642": true, "0.12.0": false} {
		got, running := OldSinks(mailSink(version), 10, 11)
		if strings.Contains(got, "11 brings the entry top_up_held_back") != old || running != old {
			t.Errorf("version %q: %q", version, got)
		}
	}
	if got, _ := OldSinks(mailSink("0.8.0"), 9, 10); got != "" {
		t.Errorf("version 10 brings no kind of entry: %q", got)
	}
}

func TestAnUpgradeThatSkipsWorkersNamesOldSinks(t *testing.T) {
	var said string
	c := newFake()
	c.workers = []*ballastv1.ListWorkersResponse{mailSink("0.8.0")}
	w := &rollout{To: "0.9.0", SkipWorkers: true, Say: func(text string) { said += text }, cluster: c}
	if _, err := w.raise(t.Context()); err != nil || !strings.Contains(said, "webhook mail runs 0.8.0 on web-1") {
		t.Errorf("%v: %q", err, said)
	}
}

func TestASinkWithoutAProcessIsNamedButHoldsNothingUp(t *testing.T) {
	list := mailSink("")
	list.Workers[0].Processes = nil
	if _, running := OldSinks(list, 8, 11); running {
		t.Error("the sink counts as running")
	}
	var said string
	c := newFake()
	c.workers = []*ballastv1.ListWorkersResponse{list}
	w := &rollout{To: "0.9.0", Say: func(text string) { said += text }, cluster: c}
	if _, err := w.raise(t.Context()); err != nil || !strings.Contains(said, "webhook mail is not running (version unknown)") {
		t.Errorf("%v: %q", err, said)
	}
}
