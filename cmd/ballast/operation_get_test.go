package main

import (
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Only a cluster that searches its history knows that an old id has had no effect. Version 0 is a
// member that does not say.
func TestAForgottenIDMayHaveTakenEffect(t *testing.T) {
	for version, want := range []string{"may have taken effect", "may have taken effect", "has had no effect"} {
		got := notKnown("invoice-1", &ballastv1.GetOperationResponse{Horizon: 1e18, ClusterVersion: uint32(version)})
		if !strings.Contains(got.Error(), want) {
			t.Errorf("at cluster version %d: %v", version, got)
		}
	}
}
