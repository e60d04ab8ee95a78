package main

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

func TestAPolicyTakesNoDurationOf0ForItsDefault(t *testing.T) {
	for _, policy := range []client.TopUpPolicy{{BackOff: time.Hour}, {KeyLifetime: time.Hour}} {
		flags := policyFlags{below: "1", charge: "5", policy: policy}
		if _, err := flags.read(denomination{}); err == nil || !strings.Contains(err.Error(), "more than 0") {
			t.Errorf("%+v: %v", policy, err)
		}
	}
}
