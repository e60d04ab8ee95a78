package clusterapply

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
)

// The manual of 0.14.0 shuts a worker out by its section's name, even after a renaming.
func TestAWithdrawalOfARetiredSectionIsRefused(t *testing.T) {
	workers, withdraws := topUps("https://a.example"), sharing(withdrawing("writer/topup"))
	tell(t,
		story{
			name: "before the raise", old: true, workers: workers, fails: "name their certificates instead: writer/topup-2",
			given: and(dead(2), planning(1, 4, 3), removing("n-2"), applied, withdraws),
		},
		story{
			name: "after the raise", old: true, workers: workers, fails: "name their certificates instead: worker/n-2, worker/n-3",
			given: and(func(w *world) { w.clusterVersion = feature.WorkerRole }, applied, withdraws),
		},
	)
}

func TestRetiredSectionsSurviveTheLossOfTheSharedFile(t *testing.T) {
	tell(t, story{
		name: "after the raise", old: true, workers: topUps("https://a.example"),
		given: and(func(w *world) { w.clusterVersion = feature.WorkerRole }, applied, func(w *world) {
			must(w.t, os.Remove(filepath.Join(w.dir, "members.toml")))
		}),
	})
}
