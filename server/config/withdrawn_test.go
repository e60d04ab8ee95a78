package config

import "testing"

func TestOnlyAShorterListOfWithdrawnCertificatesIsDrift(t *testing.T) {
	for now, want := range map[string]int{"reader/bob,operator/anna": 0, "reader/bob": 1, "": 1} {
		got := Drift([]Value{{WithdrawnKey, now, "file"}}, map[string]string{WithdrawnKey: "operator/anna"}, false)
		if len(got) != want {
			t.Errorf("%q: %v", now, got)
		}
	}
}
