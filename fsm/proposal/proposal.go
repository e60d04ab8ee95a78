package proposal

import (
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm/codenames"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/fsm/tokens"
)

// Kind says what a proposal does. The numbers are part of the format and never change.
type Kind uint8

// Kinds of proposals.
const (
	// KindOperations is a batch of operations on the books.
	KindOperations Kind = 1
	// KindMarker is the first command of a leader's term. Once it is applied, everything from
	// earlier terms is applied too.
	KindMarker Kind = 2
	// KindCheckpoint makes every member record the digest of its state.
	KindCheckpoint Kind = 3
	// KindSettings changes replicated settings.
	KindSettings Kind = 4
	// KindAnnounce records a member's addresses.
	KindAnnounce Kind = 5
	// KindForget removes a member's addresses.
	KindForget Kind = 6
	// KindRaiseVersion raises the cluster version.
	KindRaiseVersion Kind = 7
	// KindMark makes every member take a snapshot of the state right after it.
	KindMark Kind = 8
	// KindTick advances log time in the books, so that due holds expire.
	KindTick Kind = 9
	// KindExpire moves the beginning of the journal.
	KindExpire Kind = 10
	// KindSurvey notes the early ids from before HistoryLookupVersion: see ledger.State.Surveyed.
	KindSurvey Kind = 14
	// KindAcceptLoss moves the beginning of the journal past lost entries, however young they are.
	// It needs Version5.
	KindAcceptLoss Kind = 26
)

// String returns the kind's name as used in fsm/proposal/README.md.
func (k Kind) String() string {
	switch k {
	case KindOperations:
		return "operations"
	case KindMarker:
		return "marker"
	case KindCheckpoint:
		return "checkpoint"
	case KindSettings:
		return "settings"
	case KindAnnounce:
		return "announce"
	case KindForget:
		return "forget"
	case KindRaiseVersion:
		return "raise-version"
	case KindMark:
		return "mark"
	case KindTick:
		return "tick"
	case KindExpire:
		return "expire"
	case KindAcceptLoss:
		return "accept-loss"
	case KindAddToken:
		return "add-token"
	case KindConfirmToken:
		return "confirm-token"
	case KindRemoveToken:
		return "remove-token"
	case KindRenewToken:
		return "renew-token"
	case KindNameCode:
		return "name-code"
	case KindDailyLimit:
		return "daily-limit"
	case KindSurvey:
		return "survey"
	case KindStartClock:
		return "start-clock"
	case KindAdvanceClock:
		return "advance-clock"
	case KindSaveSink:
		return "save-sink"
	case KindDeleteSink:
		return "delete-sink"
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// FormatVersion is the newest format version. This package reads all of them, and writes the one
// that has the number of the cluster version. Version 2 adds longer texts, the results of the
// leader's search of history, and the rounding unit of top-ups. Version 3 adds the fields that
// fsm/proposal/README.md marks with it. Version 4 names the callers of operations. Version 5
// adds refunds, version 6 opening balances, version 7 merges and labels, version 8 the ends of
// holds, version 10 charges, version 11 suspensions, version 12 grants that are opening
// balances, version 13 the terms of safe defaults, and version 14 further terms. A cluster version
// that adds no field writes the format of its predecessor.
const FormatVersion = 14

// Cluster versions. The changelog says what each of them brings.
const (
	// HistoryLookupVersion is the cluster version from which operation ids are looked up in
	// history: see ledger.State.EnableHistoryLookup.
	HistoryLookupVersion = format.Version2
	// Version3 brings grants, budgets, sinks and the test clock.
	Version3 = format.Version3
	// Version4 brings the laws of credit, prices, and the callers of entries.
	Version4 = format.Version4
	// Version5 brings refunds, bills and compressed history.
	Version5 = format.Version5
	// Version6 brings opening balances, and the sinks for Kafka and NATS.
	Version6 = format.Version6
	// Version7 brings sinks of kinds that the members do not know, merges of terms, and labels.
	Version7 = format.Version7
	// Version8 lets the history answer for holds that have ended.
	Version8 = format.Version8
	// Version9 lengthens the wait after each declined top-up, and reports balances that recover.
	Version9 = format.Version9
	// Version10 brings the operation charge.
	Version10 = format.Version10
	// Version11 brings suspensions, and tokens that refund only recent charges.
	Version11 = format.Version11
	// Version12 brings stops that reach open top-ups, and grants that are opening balances.
	Version12 = format.Version12
	// Version13 books a charge in full, ends the tries of a dead card, and refuses callers' slips.
	Version13 = format.Version13
	// Version14 refuses ids that could take the place of other ids.
	Version14 = format.Version14
)

// formatOf returns the format version for a cluster version.
func formatOf(clusterVersion uint32) byte {
	if clusterVersion == Version9 {
		return Version8
	}
	return byte(max(1, min(clusterVersion, FormatVersion)))
}

// Limits for a proposal, in bytes unless noted otherwise.
const (
	// MaxBytes is the size at which a batch is full. Further operations go into the next proposal.
	MaxBytes = 256 << 10
	// MaxRequestBytes bounds the encoded operations of one request, whatever its caller's name.
	MaxRequestBytes = 1<<20 - Overhead
	// HardMaxBytes is the largest size of any proposal. Only a single request with many operations,
	// which stay together, can exceed MaxBytes.
	HardMaxBytes = Overhead + RunOverhead + format.MaxCallerLen + MaxRequestBytes
	// MaxText is the longest id, address or other text in the format. MaxShortText is the longest
	// in version 1.
	MaxText      = 256
	MaxShortText = 127
	// MaxMemberID and MaxAddress limit the texts of KindAnnounce.
	MaxMemberID = 192
	MaxAddress  = 264
	// MaxSettings is how many settings one proposal can change.
	MaxSettings = 64
	// MaxBy is the longest name of a caller that changes settings.
	MaxBy = 80
)

// Errors of Decode. They are wrapped with the expected and the actual value. After any of them,
// neither the proposal nor anything after it may be applied.
var (
	// ErrCorrupt: the bytes are not what was proposed.
	ErrCorrupt = errors.New("corrupt proposal")
	// ErrNewerVersion: a newer program made the proposal, and it has parts that this program does
	// not know.
	ErrNewerVersion = errors.New("proposal of a newer version")
	// ErrUnknownKind: this program does not know the kind of the command.
	ErrUnknownKind = errors.New("proposal of an unknown kind")
)

// ErrTooLarge: the operations do not fit into one proposal.
var ErrTooLarge = errors.New("proposal too large")

// Proposal is a decoded proposal. Which fields are set depends on Kind.
type Proposal struct {
	Kind Kind
	// ClusterVersion of the proposer's state.
	ClusterVersion uint32
	// Time is the leader's timestamp in Unix nanoseconds.
	Time int64

	// Operations of KindOperations, in order. They belong to the Decoder, and their slices alias
	// the proposal's bytes.
	Operations []format.Operation
	// Term is the proposer's term (KindMarker).
	Term uint64
	// Settings of KindSettings, sorted by number. They belong to the Decoder.
	Settings []Setting
	// By is the name of the caller that changed the settings, at most MaxBy bytes.
	By string
	// Member of KindAnnounce. KindForget sets only its ID.
	Member Member
	// Version is the requested cluster version (KindRaiseVersion, KindStartClock).
	Version uint32
	// CodeName of KindNameCode.
	CodeName codenames.Change
	// DailyLimit of KindDailyLimit.
	DailyLimit format.DailyLimit
	// Advance of KindAdvanceClock.
	Advance format.ClockAdvance
	// Beginning is the new beginning of the journal (KindExpire, KindAcceptLoss).
	Beginning format.Beginning
	// Early has the times of early ids, in Unix nanoseconds (KindSurvey).
	Early []int64
	// Token of KindAddToken. KindRemoveToken sets only its name, and KindConfirmToken its name and
	// cluster.
	Token tokens.Token
	// OldExpires is when the secrets that Token replaces end at the latest (KindRenewToken).
	OldExpires int64
	// Sink of KindSaveSink. KindDeleteSink sets only its name.
	Sink *sinks.Sink
}

// Member is a member's raft server id and its addresses. Each address is host:port, with at most
// MaxAddress bytes.
type Member struct {
	ID, MemberAddress, ClientAddress, OperatorAddress string
	// StayNonVoter means that only an operator's command may promote the member.
	StayNonVoter bool
	// NewestVersion is the newest cluster version that the member's program supports. 0: unknown.
	NewestVersion uint32
	// Replaces is the incarnation, a UUID, of the member that this one is to replace. Zero: none.
	Replaces [16]byte
}

// Setting is a replicated setting. Its number determines the type of its value.
type Setting struct {
	Number SettingNumber
	// Value is the number itself, or nanoseconds.
	Value uint64
}

// SettingNumber identifies a setting. The numbers are part of the format and never change.
type SettingNumber uint16

// Settings, with their types.
const (
	SettingIDWindow            SettingNumber = 1 // duration
	SettingIDBudgetBytes       SettingNumber = 2 // number
	SettingRefusedSharePercent SettingNumber = 3 // number
	SettingCheckpointInterval  SettingNumber = 4 // number
	// Settings of upkeep.
	SettingLogRetentionBytes     SettingNumber = 5  // number
	SettingLogRetentionTime      SettingNumber = 6  // duration
	SettingLogPinBytes           SettingNumber = 7  // number
	SettingSnapshotMinLogBytes   SettingNumber = 8  // number
	SettingSnapshotMaxLogBytes   SettingNumber = 9  // number
	SettingMaxTransfers          SettingNumber = 10 // number
	SettingTransferRate          SettingNumber = 11 // number, bytes per second
	SettingBackfillRate          SettingNumber = 12 // number, bytes per second
	SettingJournalRetentionBytes SettingNumber = 13 // number
	SettingJournalRetentionTime  SettingNumber = 14 // duration
	SettingPreferredLeader       SettingNumber = 15 // number, an upkeep.MemberKey; from Version5 on
	SettingAppliedIDBytes        SettingNumber = 16 // number; from Version8 on
)

// lastSetting is the highest number that this version knows.
const lastSetting = SettingAppliedIDBytes

// settingType says how a setting's value is written, so that a dump is readable without knowing the
// setting.
type settingType uint8

const (
	typeNumber   settingType = 1
	typeDuration settingType = 2
)

// settingTypeOf returns the type of a setting, or 0 if a cluster version does not have it.
func settingTypeOf(n SettingNumber, clusterVersion uint32) settingType {
	switch {
	case n == 0 || n > lastSetting, n == SettingPreferredLeader && clusterVersion < Version5,
		n == SettingAppliedIDBytes && clusterVersion < Version8:
		return 0
	case n == SettingIDWindow || n == SettingLogRetentionTime || n == SettingJournalRetentionTime:
		return typeDuration
	}
	return typeNumber
}

// Duration returns the value of a setting that is a duration.
func (s Setting) Duration() time.Duration { return time.Duration(s.Value) }
