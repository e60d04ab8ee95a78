package httpapi

import (
	"net/http"
	"reflect"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAReadThatIsTooLongHasTheCodeUnavailable(t *testing.T) {
	got := explain(&client.StatusError{Code: codes.DeadlineExceeded, Reason: ballastv1.Reason_REASON_READ_TOO_LONG, Message: "ask for less"})
	want := &problem{http.StatusServiceUnavailable, "unavailable", "ask for less", object{{"reason", "read_too_long"}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
