package failover

import (
	"context"
	_ "embed"
	"os/exec"
	"path/filepath"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// A library runs in a program of its own, so that it can come from another checkout. The program
// makes a credit for each line of its input, and then prints a line.
const (
	pythonCaller = `import sys, ballast
for _ in sys.stdin:
    ballast.credit(*sys.argv[1:])
    print(flush=True)`
	nodeCaller = `const [account, amount] = process.argv.slice(1);
const ballast = new (require(process.env.BALLAST_LIBRARY).Ballast)();
require("readline").createInterface(process.stdin).on("line", () => ballast.credit(account, amount).then(() => console.log()));`
)

//go:embed gocaller/main.go
var goCaller []byte

func connectGo(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	program, err := tools.goProgram()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program, append([]string{workload.AccountID(0)}, driver.Endpoints(members)...)...)
	return startCaller(ctx, r, tools.access, cmd, members)
}

func connectPython(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	cmd, err := tools.checkout.Python(ctx, nil, "-c", pythonCaller, workload.AccountID(0), oneUnit)
	if err != nil {
		return nil, err
	}
	return startCaller(ctx, r, tools.access, cmd, members)
}

func connectNode(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	cmd, err := tools.checkout.Node(ctx, "-e", nodeCaller, workload.AccountID(0), oneUnit)
	if err != nil {
		return nil, err
	}
	return startCaller(ctx, r, tools.access, cmd, members)
}

func connectJava(ctx context.Context, r *driver.Run, tools callerTools, members []*driver.Member) (credit, error) {
	tests := filepath.Join(tools.checkout.Dir, "sdk/java/target/test-classes")
	cmd, err := tools.checkout.Java(ctx, []string{tests}, "io.github.ballastdb.FailoverCaller", workload.AccountID(0), oneUnit)
	if err != nil {
		return nil, err
	}
	return startCaller(ctx, r, tools.access, cmd, members)
}

func startCaller(ctx context.Context, r *driver.Run, access driver.Access, cmd *exec.Cmd, members []*driver.Member) (credit, error) {
	cmd.Env = append(cmd.Environ(), access.EnvFor(members)...)
	program, err := r.StartDialog(ctx, cmd)
	if err != nil {
		return nil, err
	}
	return func(context.Context) error {
		_, err := program.Ask("")
		return err
	}, nil
}
