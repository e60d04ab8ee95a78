package integrity

import (
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/snapshots"
)

// namedPages is how many pages a message names.
const namedPages = 3

// describeLack says why a repair cannot go on, and what to do.
func describeLack(lack *snapshots.MissingError) conditions.Condition {
	var pages, silent []string
	for _, id := range lack.Pages[:min(len(lack.Pages), namedPages)] {
		pages = append(pages, fmt.Sprintf("page %d of table %d", id.Number, id.Table))
	}
	if more := len(lack.Pages) - namedPages; more > 0 {
		pages = append(pages, fmt.Sprintf("%d more", more))
	}
	what := "a usable manifest of a snapshot"
	if len(pages) > 0 {
		what = fmt.Sprintf("a good copy of %s of snapshot %d", strings.Join(pages, ", "), lack.Index)
	}
	for _, id := range lack.Silent {
		silent = append(silent, cluster.Name(id))
	}
	if len(silent) > 0 {
		return conditions.SnapshotIncomplete.New("no member that answers has %s", what).Advise("start %s", strings.Join(silent, " and "))
	}
	return conditions.SnapshotIncomplete.New("no member has %s", what).
		Advise("waiting does not help: keep all data directories, and restore the archive or a backup")
}
