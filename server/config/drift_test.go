package config

import "testing"

// An upgrade brings new keys. Their defaults are no change that an operator made.
func TestDriftAfterAnUpgrade(t *testing.T) {
	values := []Value{{"log_level", "info", "default"}, {"new_default", "x", "default"}, {"new_given", "x", "file f"}}
	got := Drift(values, map[string]string{"log_level": "debug", "gone": "x"}, false)
	if len(got) != 2 || got[0].Key != "log_level" || got[0].Was != "debug" || got[1].Key != "new_given" {
		t.Errorf("got %+v", got)
	}
}

// After a host was replaced, the others restart with new peers. Losing the key is still a warning.
func TestNewPeersAreNoDrift(t *testing.T) {
	earlier := map[string]string{"peers": "a:1,b:1,c:1"}
	if got := Drift([]Value{{"peers", "a:1,d:1,c:1", "file f"}}, earlier, false); len(got) != 0 {
		t.Errorf("with a replaced peer: got %+v", got)
	}
	if got := Drift([]Value{{"peers", "", "default"}}, earlier, false); len(got) != 1 {
		t.Errorf("without peers: got %+v", got)
	}
}

func TestAPlannedFileDoesNotCoverTheUnit(t *testing.T) {
	values := []Value{{"changed", "b", "file f"}, {"deleted", "b", "default"}, {"overridden", "b", "environment BALLAST_OVERRIDDEN"}}
	got := Drift(values, map[string]string{"changed": "a", "deleted": "a", "overridden": "a"}, true)
	if len(got) != 1 || got[0].Key != "overridden" {
		t.Errorf("got %+v", got)
	}
}

func TestANewRevisionMakesChangesIntended(t *testing.T) {
	earlier := map[string]string{"log_level": "info", RevisionKey: "1"}
	for revision, want := range map[string]int{"2": 0, "1": 1, "": 2} {
		got := Drift([]Value{{"log_level", "debug", "file f"}, {RevisionKey, revision, "file f"}}, earlier, false)
		if len(got) != want {
			t.Errorf("with the revision %q: %v", revision, got)
		}
	}
}
