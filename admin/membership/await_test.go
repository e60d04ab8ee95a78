package membership

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// lateMember leaves its first connection without an answer.
type lateMember struct {
	Operator
	asked bool
}

func (m *lateMember) Status(context.Context, string) (*ballastv1.StatusResponse, error) {
	if !m.asked {
		m.asked = true
		return nil, &client.StatusError{Code: codes.Unavailable, Message: "error reading server preface: use of closed network connection"}
	}
	return &ballastv1.StatusResponse{}, nil
}

func TestOnlyAnOwnMemberIsAskedAgainAfterAClosedConnection(t *testing.T) {
	if _, err := AwaitOwn(t.Context(), &lateMember{}, "member:1"); err != nil {
		t.Errorf("an own member: %v", err)
	}
	if _, err := Await(t.Context(), &lateMember{}, "member:1", Silent); err == nil {
		t.Error("another member is asked again, although it may require TLS")
	}
}
