package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSlicesRestAfterEachMillisecondOfWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slices Slices
		began := time.Now()
		slices.Rest()
		for range 25 {
			time.Sleep(sliceWork / 10) // the work
			slices.Rest()
		}
		if took, want := time.Since(began), 25*sliceWork/10+2*sliceRest; took != want {
			t.Errorf("two and a half slices took %v, want %v", took, want)
		}
	})
}
