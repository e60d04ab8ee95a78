package census

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/copies"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/transport"
)

// This file sends the reports of the census and answers those of the other members.

const (
	// censusRounds bounds how often one census asks members that it has just learnt of.
	censusRounds = 3
	// maxCensus bounds how many members are asked. A cluster has at most 128.
	maxCensus = 128
	// confirmTimeout bounds the wait for other members before an answer, well within the asker's
	// timeout.
	confirmTimeout = 500 * time.Millisecond
)

// askMembers asks all servers, and the members that their answers name.
func (ct *Taker) askMembers(
	ctx context.Context, through Ask, report Report, servers []raft.Server,
) []Answer {
	var answers []Answer
	var next []raft.ServerAddress
	known := map[raft.ServerAddress]bool{raft.ServerAddress(ct.cfg.MemberAddress): true}
	learn := func(address raft.ServerAddress) {
		if !known[address] && len(known) < maxCensus {
			known[address], next = true, append(next, address)
		}
	}
	for _, s := range servers {
		learn(s.Address)
	}
	for round := 0; round < censusRounds && len(next) > 0; round++ {
		got := askAll(ctx, through, report, ct.cfg.Identity, next)
		answers, next = append(answers, got...), nil
		for _, a := range got {
			for _, m := range a.Members {
				learn(raft.ServerAddress(m.Address))
			}
		}
	}
	return answers
}

// askAll asks all addresses in parallel, and returns the answers of those that answer.
func askAll(
	ctx context.Context, through Ask, report Report, identity transport.Identity, addresses []raft.ServerAddress,
) []Answer {
	request := reportToWire(report, identity)
	responses := make([]*raftv1.CensusResponse, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			if response, err := through(ctx, address, request); err == nil {
				responses[i] = response
			}
		})
	}
	all.Wait()
	var answers []Answer
	for i, response := range responses {
		if response != nil {
			answer := answerFromWire(response)
			answer.Address = string(addresses[i])
			answers = append(answers, answer)
		}
	}
	return answers
}

// OperatorOf returns the operator address of the member at a member address.
func (ct *Taker) OperatorOf(ctx context.Context, member raft.ServerAddress) (string, error) {
	answer, err := ct.cfg.Ask(ctx, member, reportToWire(ct.rules.Opening(), ct.cfg.Identity))
	return answer.GetOperatorAddress(), err
}

// ListedElsewhere reports whether another member lists this one at an address that it does
// not have. This member's log lacks that entry if it moved back before the entry reached it.
func (ct *Taker) ListedElsewhere(ctx context.Context, member raft.ServerAddress) bool {
	answer, err := ct.cfg.Ask(ctx, member, reportToWire(ct.rules.Opening(), ct.cfg.Identity))
	return err == nil && slices.ContainsFunc(answerFromWire(answer).Members, func(m Member) bool {
		return m.ID == string(ct.cfg.ID) && m.Address != ct.cfg.MemberAddress
	})
}

// Answer tells another member how this one sees it, and records its report.
func (ct *Taker) Answer(ctx context.Context, request *raftv1.CensusRequest) *raftv1.CensusResponse {
	report := reportFromWire(request)
	view := ct.censusView()
	if ct.raft.State() == raft.Leader && !view.Latest.Lists(report.ID) {
		// This answer can stop the other member, so a quorum must confirm it.
		ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
		defer cancel()
		err := ct.cfg.Confirm(ctx)
		view = ct.censusView()
		view.Leads = err == nil
	}
	view.Running = ct.askListedAddress(ctx, report, request.GetStartingAt(), view.Latest)
	response := answerToWire(ct.rules.Answer(report, view))
	response.Opening = ct.Opening()
	response.OperatorAddress = ct.cfg.OperatorAddress
	if request.GetWantsData() {
		response.Data = ct.censusData()
	}
	ct.keepFindings()
	if report.Epoch > max(ct.cfg.Identity.Epoch, ct.rules.Findings().Epoch) {
		ct.soon() // the question proves nothing, but an answer from a known address does
	}
	return response
}

// censusView returns the configurations that this running member knows.
func (ct *Taker) censusView() View {
	committed := ct.snapshotConfiguration()
	if applied := ct.cfg.Committed(); applied != nil && applied.Index > committed.Index {
		committed = *applied
	}
	view := View{Committed: censusConfiguration(committed)}
	if latest, _, err := cluster.Latest(ct.raft); err == nil {
		view.Latest = censusMembers(latest)
	}
	return view
}

// snapshotConfiguration returns the configuration in the latest snapshot. Index 0: there is none.
func (ct *Taker) snapshotConfiguration() logstore.Configuration {
	list, err := ct.cfg.Snapshots.List()
	if err != nil || len(list) == 0 {
		return logstore.Configuration{}
	}
	return logstore.Configuration{Configuration: list[0].Configuration, Index: list[0].ConfigurationIndex}
}

// Question returns a question that reports nothing about the asker, whose member does not run.
func Question(id raft.ServerID, identity transport.Identity) *raftv1.CensusRequest {
	return reportToWire(Report{ID: string(id), Epoch: identity.Epoch, QuestionOnly: true}, identity)
}

func censusConfiguration(c logstore.Configuration) Configuration {
	return Configuration{Index: c.Index, Members: censusMembers(c.Configuration)}
}

func censusMembers(c raft.Configuration) (members Members) {
	for _, s := range c.Servers {
		members = append(members, Member{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter})
	}
	return members
}

func reportToWire(r Report, identity transport.Identity) *raftv1.CensusRequest {
	request := &raftv1.CensusRequest{
		ClusterId: identity.ClusterID[:], RecoveryEpoch: r.Epoch, Id: []byte(r.ID), Boots: r.Boots, BootToken: r.Token,
		Term: r.Term, LastIndex: r.Last, AppliedIndex: r.Applied, QuestionOnly: r.QuestionOnly,
	}
	if r.Opening != nil {
		request.Opening = openingToWire(*r.Opening)
	}
	return request
}

func openingToWire(r Report) *raftv1.Opening {
	return &raftv1.Opening{Boots: r.Boots, BootToken: r.Token, Term: r.Term, LastIndex: r.Last}
}

func openingFromWire(id raft.ServerID, o *raftv1.Opening) Report {
	return Report{
		ID: string(id), Last: o.GetLastIndex(), Boots: o.GetBoots(), Token: o.GetBootToken(), Term: o.GetTerm(),
	}
}

func reportFromWire(r *raftv1.CensusRequest) Report {
	report := Report{
		ID: string(r.GetId()), Epoch: r.GetRecoveryEpoch(), Last: r.GetLastIndex(), QuestionOnly: r.GetQuestionOnly(),
		Boots: r.GetBoots(), Token: r.GetBootToken(), Term: r.GetTerm(), Applied: r.GetAppliedIndex(),
	}
	if r.GetOpening() != nil {
		opening := openingFromWire(raft.ServerID(report.ID), r.GetOpening())
		report.Opening = &opening
	}
	return report
}

func answerToWire(a Answer) *raftv1.CensusResponse {
	response := &raftv1.CensusResponse{
		Id: []byte(a.ID), RecoveryEpoch: a.Epoch, ConfigurationIndex: a.Index, Confirmed: a.Confirmed, OriginalAddress: a.Original,
	}
	for _, m := range a.Members {
		response.Members = append(response.Members, &raftv1.CensusMember{Id: []byte(m.ID), Address: []byte(m.Address), Voter: m.Voter})
	}
	if p := a.Remembered; p != nil {
		response.Remembered = &raftv1.CensusMemory{Boots: p.Boots, BootToken: p.Token, Term: p.Term, AppliedIndex: p.Applied}
	}
	return response
}

func answerFromWire(r *raftv1.CensusResponse) Answer {
	answer := Answer{
		ID: string(r.GetId()), Epoch: r.GetRecoveryEpoch(), Confirmed: r.GetConfirmed(), Original: r.GetOriginalAddress(),
		Index: r.GetConfigurationIndex(),
	}
	for _, m := range r.GetMembers() {
		answer.Members = append(answer.Members, Member{ID: string(m.GetId()), Address: string(m.GetAddress()), Voter: m.GetVoter()})
	}
	if p := r.GetRemembered(); p != nil {
		answer.Remembered = &Progress{Boots: p.GetBoots(), Token: p.GetBootToken(), Term: p.GetTerm(), Applied: p.GetAppliedIndex()}
	}
	return answer
}

// censusData describes this running member's data for a recovery.
func (ct *Taker) censusData() *raftv1.CensusData {
	found := ct.rules.Findings()
	_, leader := ct.raft.LeaderWithID()
	data := &raftv1.CensusData{LaterEpoch: found.Epoch, LaterMember: found.By, RolledBack: found.Losers(), HasLeader: leader != ""}
	data.History = historyToWire(ct.cfg.Holding())
	data.LastIndex, data.LastTerm = ct.cfg.Snapshots.NewestSnapshot()
	var last raft.Log
	if index := ct.raft.LastIndex(); index >= data.GetLastIndex() && ct.cfg.Cache.GetLog(index, &last) == nil {
		data.LastIndex = last.Index
		data.LastTerm = last.Term
		if !last.AppendedAt.IsZero() {
			data.LastTime = last.AppendedAt.UnixNano()
		}
	} else if index > data.GetLastIndex() {
		return nil // its log cannot be read
	}
	return data
}

func historyToWire(h copies.Holding) *raftv1.CensusHistory {
	wire := &raftv1.CensusHistory{Expired: h.Expired, End: h.End}
	for _, r := range h.Missing {
		wire.Holes = append(wire.Holes, &raftv1.CensusHole{First: r.First, Last: r.Last})
	}
	return wire
}

// HistoryFromWire returns the history that a member says it has.
func HistoryFromWire(wire *raftv1.CensusHistory) copies.Holding {
	h := copies.Holding{Expired: wire.GetExpired(), End: wire.GetEnd()}
	for _, r := range wire.GetHoles() {
		h.Missing = append(h.Missing, copies.Range{First: r.GetFirst(), Last: r.GetLast()})
	}
	return h
}
