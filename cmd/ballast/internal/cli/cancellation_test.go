package cli

import (
	"context"
	"fmt"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
)

func TestCancellationIsNamedOnce(t *testing.T) {
	lastTry := &client.StatusError{Endpoint: "127.0.0.1:7701", Code: codes.Canceled, Message: context.Canceled.Error()}
	if got := InWords(fmt.Errorf("%w: %w", context.Canceled, lastTry)); got != "the command was canceled" {
		t.Errorf("got %q", got)
	}
}
