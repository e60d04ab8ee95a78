// Package peers runs Redis and PostgreSQL with Ballast's promise: a write is on the disks of two
// servers before it is answered.
package peers

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	members = 3
	// callTimeout limits a call. It is long, because slow answers must be measured and not fail.
	callTimeout = 20 * time.Second
	// lowest is how far below zero an account may go, as in Ballast.
	lowest = -int64(driver.Plenty)
)

// processes are the servers of a peer. They are numbered from 0.
type processes struct {
	dir     string
	port    int // of server 0; those of the others follow
	running map[int]*childproc.Process
}

// newProcesses reserves a folder and ports for n servers, which end with the run or turn.
func newProcesses(r *driver.Run, prefix string, n int) (p *processes, err error) {
	p = &processes{running: map[int]*childproc.Process{}}
	r.Cleanup(func() error {
		for i := range n {
			p.Stop(i)
		}
		return nil
	})
	if p.dir, err = r.NewFolder(prefix); err != nil {
		return nil, err
	}
	p.port, err = childproc.FreePorts(n)
	return p, err
}

// Folder returns where a server keeps its data.
func (p *processes) Folder(i int) string { return filepath.Join(p.dir, fmt.Sprintf("node-%d", i+1)) }

func (p *processes) start(i int, spec childproc.Spec) error {
	spec.LogFile = p.Folder(i) + ".log"
	process, err := childproc.Start(spec)
	if err == nil {
		p.running[i] = process
	}
	return err
}

// Stop ends a server if it runs. SIGKILL would leave its children behind.
func (p *processes) Stop(i int) {
	if process := p.running[i]; process != nil {
		process.Stop(time.Minute)
		delete(p.running, i)
	}
}

// PID returns the process id of a server that runs.
func (p *processes) PID(i int) int { return p.running[i].PID() }

// PIDs returns the process ids of the servers.
func (p *processes) PIDs() (pids []int) {
	for _, process := range p.running {
		pids = append(pids, process.PID())
	}
	return pids
}

// alive returns an error if a server has ended by itself.
func (p *processes) alive() error {
	for i, process := range p.running {
		select {
		case <-process.Exited():
			return fmt.Errorf("server %d has ended: %s; its log ends with\n%s", i, process.Ending(), childproc.Tail(p.Folder(i)+".log"))
		default:
		}
	}
	return nil
}

// await repeats check until it returns no error, a server has ended, or the time is over.
func (p *processes) await(ctx context.Context, what string, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, driver.Patience)
	defer cancel()
	return testcluster.Until(ctx, what, func(ctx context.Context) error {
		if err := p.alive(); err != nil {
			return testcluster.Final(err)
		}
		return check(ctx)
	})
}

// change is a credit, debit or transfer: money goes from one account to another, and either may be
// missing.
type change struct {
	from, to string
	amount   int64
}

func changeOf(op *ballastv1.Operation) change {
	if credit := op.GetCredit(); credit != nil {
		return change{to: credit.Account, amount: credit.Amount}
	}
	if debit := op.GetDebit(); debit != nil {
		return change{from: debit.Account, amount: debit.Amount}
	}
	transfer := op.GetTransfer()
	return change{transfer.DebitAccount, transfer.CreditAccount, transfer.Amount}
}
