package conditions

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestDiskConditionsNameTheVolume(t *testing.T) {
	for want, disk := range map[string]*ballastv1.DiskStatus{
		"(1 B free of 9 B)":                       {Room: ballastv1.DiskRoom_DISK_ROOM_LOW, FreeBytes: 1, SizeBytes: 9},
		"on the volume of /d/raft)":               {Room: ballastv1.DiskRoom_DISK_ROOM_LOW, Volume: "/d/raft", FillingVolume: "/d/journal"},
		"fill its disk within a day":              {TimeLeft: durationpb.New(1)},
		"(the volume of /d/journal) within a day": {TimeLeft: durationpb.New(1), Volume: "/d/raft", FillingVolume: "/d/journal"},
	} {
		if found := diskSpace(disk); len(found) != 1 || !strings.Contains(found[0].What, want) {
			t.Errorf("got %v, want %q", found, want)
		}
	}
}
