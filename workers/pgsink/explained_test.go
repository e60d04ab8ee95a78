package pgsink

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestTheStatusHasRoomForTheRemedyOfAnotherHistory(t *testing.T) {
	err := explained(&client.StatusError{Reason: ballastv1.Reason_REASON_OTHER_HISTORY}, &database{})
	shown := workerkind.EndedProblem(err.Error())[:workerkind.MaxText-len(" ...")]
	if !strings.Contains(shown, "finish-restore") || !strings.Contains(shown, "another schema. ") {
		t.Errorf("the status shows: %s", shown)
	}
}
