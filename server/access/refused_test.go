package access_test

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/server/access"
)

func TestRefusedConnectionIsLoggedWithItsCaller(t *testing.T) {
	conn, other := net.Pipe()
	defer conn.Close()
	defer other.Close()
	withdrawn := &callfailures.Error{Cause: callfailures.CertificateWithdrawn, Caller: "cert:anna", Err: errors.New("withdrawn")}
	for want, why := range map[string]error{
		"caller=cert:anna": withdrawn,
		"caller=unknown":   errors.New("no certificate"),
	} {
		var log strings.Builder
		access.NewGuard(hclog.New(&hclog.LoggerOptions{Output: &log})).Refused(conn, why)
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in: %s", want, log.String())
		}
	}
}
