package census

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// This file looks for a second process that runs as the same member. A fresh copy of a disk lacks
// nothing, so only the answer of the original shows that it is a copy.

// askBeforeStart asks the known members and this member's recorded address. This process answers no
// calls yet, so an answer under its own id comes from the original.
func (ct *Taker) askBeforeStart(ctx context.Context, members Ask, known []raft.Server) []Answer {
	starting := func(ctx context.Context, address raft.ServerAddress, question *raftv1.CensusRequest) (*raftv1.CensusResponse, error) {
		own := proto.CloneOf(question)
		own.StartingAt = ct.cfg.MemberAddress
		return members(ctx, address, own)
	}
	answers := ct.askMembers(ctx, starting, ct.rules.Opening(), slices.Concat(known, ct.recordedSelf(len(known) == 0)))
	for i, a := range answers {
		if a.ID == string(ct.cfg.ID) {
			answers[i].Original = a.Address
		}
	}
	return answers
}

// RefuseDuplicate is for a member that must repair its data before its first census. It returns the
// refusal if another process answers under the member's id at its address in a configuration. Of
// cfg, it needs only what describes the member, and Dir.
func RefuseDuplicate(ctx context.Context, cfg TakerConfig, members Ask, c raft.Configuration) error {
	self, listed := censusMembers(c).withID(string(cfg.ID))
	if !listed {
		return nil
	}
	report := Report{ID: self.ID, Epoch: cfg.Identity.Epoch, QuestionOnly: true}
	for _, a := range askAll(ctx, members, report, cfg.Identity, []raft.ServerAddress{raft.ServerAddress(self.Address)}) {
		if a.ID == self.ID {
			refusal := (&Taker{cfg: cfg}).refusal(Verdict{Status: Duplicate, Original: self.Address}, report)
			return errors.Join(refusal, cfg.Dir.Uncount())
		}
	}
	return nil
}

// recordedSelf returns this member as its latest snapshot lists it. Other members name its address
// too, so only a member that is alone and has no snapshot reads its log for it.
func (ct *Taker) recordedSelf(alone bool) []raft.Server {
	members := censusMembers(ct.snapshotConfiguration().Configuration)
	if alone && members == nil {
		if log, err := ct.readCensusLog(); err == nil { // raft reports a log that cannot be read
			members = log.Latest
		}
	}
	if self, ok := members.withID(string(ct.cfg.ID)); ok {
		return []raft.Server{{Address: raft.ServerAddress(self.Address)}}
	}
	return nil
}

// askListedAddress returns the opening of the process that answers as the sender of a report at the
// sender's listed address, or nil. It asks only about an opening that is not remembered yet.
func (ct *Taker) askListedAddress(ctx context.Context, report Report, startingAt string, members Members) *Report {
	listed, ok := members.withID(report.ID)
	remembered, _ := ct.rules.remembered(report.ID)
	switch {
	case !ok, report.ID == string(ct.cfg.ID), report.Epoch != ct.cfg.Identity.Epoch:
		return nil
	case report.Boots == 0, remembered.sameOpening(report.Progress):
		return nil
	case startingAt == listed.Address && !ct.rules.Contradicted(report):
		// Every restart would wait for the timeout. The first report after the start is checked.
		return nil
	}
	timeout := confirmTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	// A duplicate that hangs up must not be remembered for lack of an answer.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	// The question has no opening, so its receiver does not ask back.
	answer, err := ct.cfg.Ask(ctx, raft.ServerAddress(listed.Address), Question(ct.cfg.ID, ct.cfg.Identity))
	if err != nil || string(answer.GetId()) != report.ID || answer.GetRecoveryEpoch() != report.Epoch || answer.GetOpening() == nil {
		return nil
	}
	running := openingFromWire(raft.ServerID(report.ID), answer.GetOpening())
	return &running
}
