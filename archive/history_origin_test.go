package archive

import (
	"testing"
	"uuid"
)

func TestChooseOrigin(t *testing.T) {
	bank := uuid.UUID{1}
	first, second := History{bank, 0}, History{bank, 5}
	own, later := History{bank, 7}, History{bank, 9}
	staging := History{uuid.UUID{2}, 0}
	for name, c := range map[string]struct {
		others []History
		origin string
		want   History
	}{
		"the recorded one":           {[]History{first, second, later, staging}, first.String(), first},
		"that is not in the archive": {[]History{second}, first.String(), History{}},
		"a backup's only history":    {[]History{first, staging}, staging.Cluster.String(), staging},
		"a backup of one of two":     {[]History{first, second}, bank.String(), History{}},
		"no record, one earlier":     {[]History{first, later, staging}, "", first},
		"no record, only drills":     {[]History{later, staging}, "", History{}},
	} {
		if got, err := ChooseOrigin(c.others, own, c.origin); got != c.want || (err != nil) != (c.want == History{}) {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
