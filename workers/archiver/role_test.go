package archiver_test

import (
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/node/testmember"
	"github.com/ballastdb/ballast/workers/archiver"
)

// A restore of old data lowers the cluster version, while the hosts keep their certificates.
func TestAWorkerArchivesBeforeTheRaise(t *testing.T) {
	m := testmember.StartWithTLS(t, feature.WorkerRole-1, testmember.Host(), nil)
	folder, err := store.Open(t.TempDir(), nil)
	testcheck.Must(t, err)
	config := archiver.Config{Client: m.Certified(t, tlsauth.Worker, "host"), Store: folder, Logger: hclog.NewNullLogger()}
	testcheck.Must(t, archiver.New(config).Once(t.Context()))
}
