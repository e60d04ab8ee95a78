package audit

import (
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestATransferIsAuditedWithoutWaitingForTheDisk(t *testing.T) {
	disk, recovered := vfs.NewMem(), make(chan struct{})
	l := open(t, disk)
	disk.Inject(func(vfs.Op) vfs.Fault {
		<-recovered
		return vfs.None
	})
	ended := recorder(l).Begin(t.Context(), ballastv1.OperatorService_TransferLeadership_FullMethodName, "{}")
	ended(nil)
	close(recovered)
	must(t, l.Close())
	if list := newest(t, l, 9); len(list) != 1 || list[0].Outcome != "OK" || list[0].By != "operator alice" {
		t.Errorf("the audit log has %+v", list)
	}
}
