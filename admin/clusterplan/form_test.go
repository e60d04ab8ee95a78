package clusterplan

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestASilentMemberIsNotBlank(t *testing.T) {
	blank := client.MemberStatus{Status: &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_BLANK}}
	_, err := blankMembers([]client.MemberStatus{blank, blank, {Endpoint: "c", Err: errors.New("timeout")}})
	wantError(t, err, "c does not answer")
}

// A script that rebuilds one host after the other must not go on while one lacks the history.
func TestFormWaitsUntilMembersAreReady(t *testing.T) {
	s := &ballastv1.StatusResponse{
		Id: "a/1", Name: "a", Leader: "a", RaftState: ballastv1.RaftState_RAFT_STATE_LEADER, Ready: new(false), State: "copies the history",
		Members: []*ballastv1.Member{{Id: "a/1", Role: ballastv1.Role_ROLE_VOTER, ClientAddress: "a:7401"}},
	}
	answers := []client.MemberStatus{{Status: s}, {Endpoint: "replaced"}}
	_, err := leaderOfAll(answers)
	wantError(t, err, "a copies the history")
	s.Ready = new(true)
	_, err = leaderOfAll(answers)
	must(t, err)
}

func TestFormNeedsAllWorkersAndAWorkingArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said string
		f := Former{plan: Plan{Hosts: []string{"a", "b"}}, workers: Workers{Archive: {}, "topup": {}}, Say: func(text string) { said = text }}
		archiver := &ballastv1.Worker{Kind: "archiver", Processes: []*ballastv1.WorkerProcess{{Host: "a"}}}
		topUp := &ballastv1.Worker{Kind: "topup"}
		// form gives the archiver a problem, but not in its first report.
		form := func(problem string) error {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return f.awaitWorkers(ctx, func(context.Context) (*ballastv1.ListWorkersResponse, error) {
				if time.Since(began) > 2*time.Second {
					archiver.Processes[0].Problem = problem
				}
				return &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{archiver, topUp}}, nil
			})
		}
		wantError(t, form(""), "runs only on a: see journalctl -u ballast-workers; topup is planned for b and a, but runs nowhere")
		archiver.Processes = append(archiver.Processes, &ballastv1.WorkerProcess{Host: "b"})
		topUp.Processes = []*ballastv1.WorkerProcess{{Host: "a"}, {Host: "b", Problem: "status 503"}}
		wantError(t, form("permission denied"), "archive fails on a: permission denied")
		must(t, form(""))
		if said != "warning: topup fails on b: status 503" {
			t.Errorf("it said %q", said)
		}
		must(t, form(workerkind.StoppedProblem(Archive)))
		topUp.Processes[1].Problem = workerkind.EndedProblem("no such file")
		wantError(t, form(""), "topup fails on b: ended")
	})
}

func TestAFolderThatTheArchiverCannotWriteGetsItsCommand(t *testing.T) {
	f := Former{plan: Plan{Hosts: []string{"a"}}, workers: Workers{Archive: {Target: "/srv/archive"}}}
	_, err := f.checkWorkers([]*ballastv1.Worker{{Kind: "archiver", Processes: []*ballastv1.WorkerProcess{{Problem: "permission denied"}}}})
	wantError(t, err, "install -d -o ballast-archive /srv/archive")
}
