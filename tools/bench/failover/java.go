package failover

import (
	"context"
	"fmt"
	"os/exec"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// connectJava needs what .ci/mvn has compiled, and Debian's Gson.
func connectJava(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	classes := fmt.Sprintf("%[1]s/java/target/classes:%[1]s/java/target/test-classes:/usr/share/java/gson.jar", tools.sdk)
	cmd := exec.CommandContext(ctx, "java", "-cp", classes, "io.github.ballastdb.FailoverCaller", workload.AccountID(0), oneUnit)
	return startCaller(r, tools.access, cmd, members)
}
