package operator

import (
	"context"
	"errors"
	"math"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/upkeep"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// GetSettings implements ballastv1.OperatorServiceServer.
func (o *Service) GetSettings(
	ctx context.Context, _ *ballastv1.GetSettingsRequest,
) (*ballastv1.GetSettingsResponse, error) {
	if err := o.readHere(ctx); err != nil {
		return nil, err
	}
	return &ballastv1.GetSettingsResponse{Settings: o.settings().proto()}, nil
}

// readHere waits on the leader until its state has everything acknowledged before the call. Other
// members answer from their own state at once.
func (o *Service) readHere(ctx context.Context) error {
	if _, ok := cluster.Leads(o.cfg.Raft); !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.cfg.Timeout)
	defer cancel()
	if _, err := o.cfg.Reads.Wait(ctx); err != nil {
		return outcome.WithLeader(err, o.leader)
	}
	return nil
}

// SetSettings implements ballastv1.OperatorServiceServer.
func (o *Service) SetSettings(
	ctx context.Context, r *ballastv1.SetSettingsRequest,
) (*ballastv1.SetSettingsResponse, error) {
	c, failure := o.change(ctx)
	if failure != nil {
		return nil, failure
	}
	defer c.end()
	wanted := o.settings()
	list := wanted.change(r.GetSettings())
	if err := wanted.validate(); err != nil {
		return nil, err
	}
	prefers := r.GetSettings() != nil && r.GetSettings().PreferredLeader != nil
	// A program that sends back all that it has read must work at every cluster version.
	if prefers && (len(list) == 0 || r.GetSettings().GetPreferredLeader() != wanted.preferredLeader) {
		setting, err := o.preferredLeader(c.configuration, r.GetSettings().GetPreferredLeader())
		if err != nil {
			return nil, err
		}
		list = append(list, setting)
	}
	if r.GetSettings() != nil && r.GetSettings().AppliedIdBytes != nil {
		setting, err := o.appliedIDBytes(r.GetSettings().GetAppliedIdBytes())
		if err != nil {
			return nil, err
		}
		list = append(list, setting)
	}
	if len(list) == 0 {
		return nil, outcome.Invalid("settings: want at least one setting, found none")
	}
	if err := o.cfg.Commands.Settings(c.ctx, access.Caller(ctx), list); err != nil {
		return nil, outcome.WithLeader(err, o.leader)
	}
	// This comes second, so that the old retention never applies in between.
	if r.GetSettings().GetJournalRetentionTime() != nil && o.cfg.Store.Precautions().ExpirySuspended {
		if err := o.cfg.Commands.Announce(c.ctx, roster.CopyRecord(false)); err != nil {
			return nil, outcome.WithLeader(err, o.leader)
		}
	}
	if prefers && o.cfg.Preferred != nil {
		o.cfg.Preferred()
	}
	return &ballastv1.SetSettingsResponse{Settings: o.settings().proto()}, nil
}

// appliedIDBytes checks a value of applied_id_bytes, and returns it for a proposal.
func (o *Service) appliedIDBytes(bytes uint64) (proposal.Setting, error) {
	if err := o.requireVersion("applied_id_bytes", format.Version8); err != nil {
		return proposal.Setting{}, err
	}
	if err := format.CheckIDBytes("settings.applied_id_bytes", bytes); err != nil {
		return proposal.Setting{}, outcome.Invalid("%v", err)
	}
	return proposal.Setting{Number: proposal.SettingAppliedIDBytes, Value: bytes}, nil
}

// settings has all replicated settings.
type settings struct {
	books  format.Settings
	upkeep upkeep.Settings
	// preferredLeader is the name for the key in upkeep.
	preferredLeader string
}

func (o *Service) settings() (s settings) {
	o.cfg.Store.ReadIndexed(func(state *ledger.State, _ uint64) { s.books = state.Settings() })
	s.upkeep = o.cfg.Store.Upkeep()
	s.preferredLeader = o.nameOf(s.upkeep.PreferredLeader)
	return s
}

// change applies the given fields to s and returns them for a proposal, in order of their numbers.
func (s *settings) change(p *ballastv1.Settings) []proposal.Setting {
	if p == nil {
		return nil
	}
	c := changes{}
	c.duration(proposal.SettingIDWindow, p.GetIdWindow(), &s.books.IDWindow)
	c.number(proposal.SettingIDBudgetBytes, p.IdBudgetBytes, &s.books.IDBudgetBytes)
	c.number32(proposal.SettingRefusedSharePercent, p.RefusedSharePercent, &s.books.RefusedSharePercent)
	c.number32(proposal.SettingCheckpointInterval, p.CheckpointInterval, &s.books.CheckpointInterval)
	c.number(proposal.SettingLogRetentionBytes, p.LogRetentionBytes, &s.upkeep.LogRetentionBytes)
	c.duration(proposal.SettingLogRetentionTime, p.GetLogRetentionTime(), &s.upkeep.LogRetentionTime)
	c.number(proposal.SettingLogPinBytes, p.LogPinBytes, &s.upkeep.LogPinBytes)
	c.number(proposal.SettingSnapshotMinLogBytes, p.SnapshotMinLogBytes, &s.upkeep.SnapshotMinLogBytes)
	c.number(proposal.SettingSnapshotMaxLogBytes, p.SnapshotMaxLogBytes, &s.upkeep.SnapshotMaxLogBytes)
	c.number32(proposal.SettingMaxTransfers, p.MaxTransfers, &s.upkeep.MaxTransfers)
	c.number(proposal.SettingTransferRate, p.TransferRate, &s.upkeep.TransferRate)
	c.number(proposal.SettingBackfillRate, p.BackfillRate, &s.upkeep.BackfillRate)
	c.number(proposal.SettingJournalRetentionBytes, p.JournalRetentionBytes, &s.upkeep.JournalRetentionBytes)
	c.duration(proposal.SettingJournalRetentionTime, p.GetJournalRetentionTime(), &s.upkeep.JournalRetentionTime)
	return c
}

// changes has the settings of a proposal.
type changes []proposal.Setting

func (c *changes) add(number proposal.SettingNumber, value uint64) {
	*c = append(*c, proposal.Setting{Number: number, Value: value})
}

func (c *changes) number(number proposal.SettingNumber, given *uint64, field *uint64) {
	if given != nil {
		*field = *given
		c.add(number, *given)
	}
}

func (c *changes) number32(number proposal.SettingNumber, given *uint32, field *uint32) {
	if given != nil {
		*field = *given
		c.add(number, uint64(*given))
	}
}

// duration converts an invalid duration to the smallest possible value, which validate then
// refuses.
func (c *changes) duration(number proposal.SettingNumber, given *durationpb.Duration, field *time.Duration) {
	if given == nil {
		return
	}
	*field = given.AsDuration()
	if given.CheckValid() != nil {
		*field = math.MinInt64
	}
	c.add(number, uint64(*field))
}

// validate refuses settings outside their bounds.
func (s *settings) validate() error {
	var books *format.FieldError
	var care *upkeep.FieldError
	err := errors.Join(s.books.Validate(), s.upkeep.Validate())
	switch {
	case err == nil:
		return nil
	case errors.As(err, &books):
		return outcome.Invalid("settings.%s: %s", books.Field, books.Problem)
	case errors.As(err, &care):
		return outcome.Invalid("settings.%s: %s", care.Field, care.Problem)
	}
	return outcome.Invalid("settings: %v", err)
}

func (s settings) proto() *ballastv1.Settings {
	p := &ballastv1.Settings{
		IdWindow: durationpb.New(s.books.IDWindow), IdBudgetBytes: &s.books.IDBudgetBytes,
		RefusedSharePercent: &s.books.RefusedSharePercent, CheckpointInterval: &s.books.CheckpointInterval,
		LogRetentionBytes: &s.upkeep.LogRetentionBytes, LogRetentionTime: durationpb.New(s.upkeep.LogRetentionTime),
		LogPinBytes: &s.upkeep.LogPinBytes, SnapshotMinLogBytes: &s.upkeep.SnapshotMinLogBytes,
		SnapshotMaxLogBytes: &s.upkeep.SnapshotMaxLogBytes, MaxTransfers: &s.upkeep.MaxTransfers,
		TransferRate: &s.upkeep.TransferRate, BackfillRate: &s.upkeep.BackfillRate,
		JournalRetentionBytes: &s.upkeep.JournalRetentionBytes, JournalRetentionTime: durationpb.New(s.upkeep.JournalRetentionTime),
		PreferredLeader: &s.preferredLeader,
	}
	if s.books.AppliedIDBytes != 0 {
		p.AppliedIdBytes = &s.books.AppliedIDBytes
	}
	return p
}
