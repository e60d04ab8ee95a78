package clusterpin

import "testing"

func TestAdmits(t *testing.T) {
	member := Pin{ClusterID: "bank", Epoch: 2}
	for text, want := range map[string]bool{
		member.String(): true, "bank.1": true, "bank.3": false, "shop.2": false, "bank": false, "bank.": false, "bank.-1": false, "": false,
	} {
		if got := member.Admits(text); got != want {
			t.Errorf("Admits(%q) = %v", text, got)
		}
	}
}
