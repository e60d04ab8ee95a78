// Package tiers has a test of each tier, for the runner's own test to count.
package tiers

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

func TestQuick(*testing.T) {}

func TestLong(t *testing.T) { long.Test(t) }

func TestLongInPart(t *testing.T) { t.Run("part", func(t *testing.T) { long.Test(t) }) }

func TestSweep(t *testing.T) { long.Sweep(t) }

func TestSlow(t *testing.T) { slow.Test(t) }
