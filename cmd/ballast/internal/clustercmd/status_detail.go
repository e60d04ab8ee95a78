package clustercmd

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// memberDetail is what a member reports about its parts, in JSON. What it does not report is null
// or empty.
type memberDetail struct {
	// Phase is what it is doing: "serving", "catching up from the log", "catching up from pages",
	// "waiting for a turn", "backfilling the journal", "diverged", "no leader", "waiting for a
	// cluster", "shutting down", "starting", "repairing", "blank".
	Phase string `json:"phase"`
	// RecoveryEpoch is that of its data directory. Members with different epochs have different
	// histories.
	RecoveryEpoch uint64 `json:"recovery_epoch"`
	// LagBytes is how much of the log its state lacks. LagSeconds is how far its log time is
	// behind. null means unknown.
	LagBytes   *uint64  `json:"lag_bytes"`
	LagSeconds *float64 `json:"lag_seconds"`
	// CatchUp is null if the member is not behind.
	CatchUp   *catchUpView   `json:"catch_up"`
	Snapshot  *snapshotView  `json:"snapshot"`
	Log       *logView       `json:"log"`
	Journal   *journalView   `json:"journal"`
	Verdict   string         `json:"digest_verdict"`
	Transfers []transferView `json:"transfers"`
	Scrubs    []scrubView    `json:"scrubs"`
	Disk      *diskView      `json:"disk"`
	Memory    *memoryView    `json:"memory"`
	Drift     []string       `json:"drift"`
}

// catchUpView describes how a member catches up.
type catchUpView struct {
	EntriesPerSecond float64 `json:"entries_per_second"`
	// LeftSeconds is the remaining time at the present rate; null if unknown.
	LeftSeconds *float64 `json:"left_seconds"`
	// Pages is null if it catches up from the log.
	Pages *pagesView `json:"pages"`
}

type pagesView struct {
	SnapshotIndex   uint64   `json:"snapshot_index"`
	Step            string   `json:"step"`
	Total           uint64   `json:"total"`
	Done            uint64   `json:"done"`
	Reused          uint64   `json:"reused"`
	BytesFromLeader uint64   `json:"bytes_from_leader"`
	BytesFromOthers uint64   `json:"bytes_from_others"`
	BytesOfManifest uint64   `json:"bytes_of_manifest"`
	BytesPerSecond  float64  `json:"bytes_per_second"`
	Sources         []string `json:"sources"`
}

type snapshotView struct {
	Index      uint64   `json:"index"`
	Term       uint64   `json:"term"`
	AgeSeconds *float64 `json:"age_seconds"`
	Pages      uint64   `json:"pages"`
	Bytes      uint64   `json:"bytes"`
	Packs      uint32   `json:"packs"`
	PackBytes  uint64   `json:"pack_bytes"`
}

type logView struct {
	Kind       string   `json:"kind"`
	FirstIndex uint64   `json:"first_index"`
	LastIndex  uint64   `json:"last_index"`
	Bytes      uint64   `json:"bytes"`
	AgeSeconds *float64 `json:"age_seconds"`
	Pins       uint32   `json:"pins"`
}

type journalView struct {
	Holes          uint32 `json:"holes"`
	MissingEntries uint64 `json:"missing_entries"`
	MissingBytes   uint64 `json:"missing_bytes"`
	Source         string `json:"source"`
	// BytesPerSecond is the rate at which data arrives. LeftSeconds is the remaining time at this
	// rate; null if unknown.
	BytesPerSecond float64  `json:"bytes_per_second"`
	LeftSeconds    *float64 `json:"left_seconds"`
}

type transferView struct {
	To      string     `json:"to"`
	Waiting bool       `json:"waiting"`
	Pages   *pagesView `json:"pages"`
}

type scrubView struct {
	Part             string   `json:"part"`
	Bytes            uint64   `json:"bytes"`
	Passes           uint64   `json:"passes"`
	SinceLastSeconds *float64 `json:"since_last_seconds"`
	Damaged          uint64   `json:"damaged"`
}

type diskView struct {
	// FreeBytes, SizeBytes and ReserveBytes are null if the member has not measured its disk.
	FreeBytes *uint64 `json:"free_bytes"`
	SizeBytes *uint64 `json:"size_bytes"`
	Problem   string  `json:"problem"`
	// Room is "ample", "low", "tight", "full", or empty if the disk is not watched.
	Room               string  `json:"room"`
	LowBytes           uint64  `json:"low_bytes"`
	ReserveBytes       *uint64 `json:"reserve_bytes"`
	ReserveWantedBytes uint64  `json:"reserve_wanted_bytes"`
	GrowthBytesPerDay  uint64  `json:"growth_bytes_per_day"`
	// LeftSeconds is the time until the disk is low, or null if history does not fill it.
	LeftSeconds *float64 `json:"left_seconds"`
	// Volume has the worst level, and FillingVolume is the one of LeftSeconds. Both are empty if
	// the data directory has only one volume.
	Volume        string `json:"volume"`
	FillingVolume string `json:"filling_volume"`
}

// viewDetail converts a member's answer.
func viewDetail(s *ballastv1.StatusResponse) memberDetail {
	d := memberDetail{
		Phase: words(s.GetPhase().String(), "PHASE_"), RecoveryEpoch: s.GetRecoveryEpoch(),
		Verdict:   words(s.GetDigestVerdict().String(), "DIGEST_VERDICT_"),
		Transfers: []transferView{}, Scrubs: []scrubView{}, Drift: append([]string{}, s.GetDrift()...),
	}
	if l := s.GetLag(); l != nil {
		bytes := l.GetBytes()
		d.LagBytes, d.LagSeconds = &bytes, secondsOf(l.GetTime())
	}
	if c := s.GetCatchUp(); c != nil {
		d.CatchUp = &catchUpView{EntriesPerSecond: c.GetEntriesPerSecond(), LeftSeconds: secondsOf(c.GetLeft()), Pages: viewPages(c.GetPages())}
	}
	if n := s.GetSnapshot(); n != nil {
		d.Snapshot = &snapshotView{n.GetIndex(), n.GetTerm(), secondsOf(n.GetAge()), n.GetPages(), n.GetBytes(), n.GetPacks(), n.GetPackBytes()}
	}
	if l := s.GetLog(); l != nil {
		d.Log = &logView{l.GetKind(), l.GetFirstIndex(), l.GetLastIndex(), l.GetBytes(), secondsOf(l.GetAge()), l.GetPins()}
	}
	if j := s.GetJournal(); j != nil {
		d.Journal = &journalView{
			j.GetHoles(), j.GetMissingEntries(), j.GetMissingBytes(), j.GetSource(), j.GetBytesPerSecond(), secondsOf(j.GetLeft()),
		}
	}
	for _, t := range s.GetTransfers() {
		d.Transfers = append(d.Transfers, transferView{t.GetTo(), t.GetWaiting(), viewPages(t.GetPages())})
	}
	for _, c := range s.GetScrubs() {
		d.Scrubs = append(d.Scrubs, scrubView{c.GetPart(), c.GetBytes(), c.GetPasses(), secondsOf(c.GetSinceLast()), c.GetDamaged()})
	}
	if k := s.GetDisk(); k != nil {
		d.Disk = &diskView{
			ifMeasured(k, k.GetFreeBytes()), ifMeasured(k, k.GetSizeBytes()), k.GetProblem(), words(k.GetRoom().String(), "DISK_ROOM_"),
			k.GetLowBytes(), ifMeasured(k, k.GetReserveBytes()), k.GetReserveWantedBytes(), k.GetGrowthBytesPerDay(), secondsOf(k.GetTimeLeft()),
			k.GetVolume(), k.GetFillingVolume(),
		}
	}
	d.Memory = viewMemory(s.GetMemory())
	return d
}

// ifMeasured returns a figure of a disk, or nil if the member has not measured that disk.
func ifMeasured(disk *ballastv1.DiskStatus, bytes uint64) *uint64 {
	if disk.GetSizeBytes() == 0 {
		return nil
	}
	return &bytes
}

func viewPages(p *ballastv1.Pages) *pagesView {
	if p == nil {
		return nil
	}
	return &pagesView{
		p.GetSnapshotIndex(), p.GetStep(), p.GetTotal(), p.GetDone(), p.GetReused(), p.GetBytesFromLeader(), p.GetBytesFromOthers(),
		p.GetBytesOfManifest(), p.GetBytesPerSecond(), append([]string{}, p.GetSources()...),
	}
}

// words converts an enum's name for people; empty if the member did not report it.
func words(name, prefix string) string {
	name = strings.TrimPrefix(name, prefix)
	switch name {
	case "UNSPECIFIED":
		return ""
	case "ALONE":
		return "waiting for a cluster"
	case "STOPPING":
		return "shutting down"
	case "CATCHING_UP_FROM_LOG":
		return "catching up from the log"
	case "WAITING_FOR_TURN":
		return "waiting for a turn"
	case "BACKFILLING_JOURNAL":
		return "backfilling the journal"
	}
	return strings.ToLower(strings.ReplaceAll(name, "_", " "))
}

// secondsOf converts a duration that may be missing.
func secondsOf(d *durationpb.Duration) *float64 {
	if d == nil {
		return nil
	}
	seconds := d.AsDuration().Seconds()
	return &seconds
}

// done says how much of the present work is done, and where the data comes from.
func (d *memberDetail) done() string {
	c := d.CatchUp
	if c == nil && d.fillsJournal() {
		return fmt.Sprintf("%s of the journal missing", render.Bytes(d.Journal.MissingBytes))
	}
	if c == nil || c.Pages == nil {
		return ""
	}
	text := fmt.Sprintf("%d of %d pages", c.Pages.Done, c.Pages.Total)
	if len(c.Pages.Sources) > 0 {
		text += " from " + strings.Join(c.Pages.Sources, ", ")
	}
	return text
}

// rate returns how fast it advances.
func (d *memberDetail) rate() string {
	c := d.CatchUp
	switch {
	case c == nil && d.fillsJournal():
		return render.Bytes(uint64(d.Journal.BytesPerSecond)) + "/s"
	case c == nil:
		return ""
	case c.Pages != nil:
		return render.Bytes(uint64(c.Pages.BytesPerSecond)) + "/s"
	}
	return fmt.Sprintf("%.0f entries/s", c.EntriesPerSecond)
}

// left returns the remaining time in whole seconds.
func (d *memberDetail) left() string {
	var seconds *float64
	switch {
	case d.CatchUp != nil:
		seconds = d.CatchUp.LeftSeconds
	case d.fillsJournal():
		seconds = d.Journal.LeftSeconds
	}
	if seconds == nil {
		return ""
	}
	return time.Duration(*seconds * float64(time.Second)).Round(time.Second).String()
}

func (d *memberDetail) fillsJournal() bool { return d.Journal != nil && d.Journal.Holes > 0 }

func (s *snapshotView) index() string {
	if s == nil {
		return ""
	}
	return strconv.FormatUint(s.Index, 10)
}

// memoryView is how much memory a member may use, and how much its state needs.
type memoryView struct {
	// LimitBytes is null if the limit is unknown.
	LimitBytes   *uint64 `json:"limit_bytes"`
	LimitFrom    string  `json:"limit_from"`
	UsedBytes    uint64  `json:"used_bytes"`
	StateBytes   uint64  `json:"state_bytes"`
	StartBytes   uint64  `json:"start_bytes"`
	InstallBytes uint64  `json:"install_bytes"`
	// Room is "ample", "low", "tight", "full", or empty if the limit is unknown.
	Room string `json:"room"`
}

func viewMemory(m *ballastv1.MemoryStatus) *memoryView {
	if m == nil {
		return nil
	}
	var limit *uint64
	if m.GetLimitBytes() > 0 {
		limit = new(m.GetLimitBytes())
	}
	return &memoryView{
		limit, m.GetLimitFrom(), m.GetUsedBytes(), m.GetStateBytes(), m.GetStartBytes(), m.GetInstallBytes(),
		words(m.GetRoom().String(), "MEMORY_ROOM_"),
	}
}
