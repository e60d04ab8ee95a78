package proposal

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Decoder decodes proposals into memory that it reuses. A decoded Proposal is valid until the next
// Decode, and only as long as its data. Once its buffers have grown, decoding operations does not
// allocate. The zero value is ready to use. One goroutine may use it at a time.
type Decoder struct {
	operations []format.Operation
	settings   []Setting
	topUps     []format.TopUpFields
	arena      []byte
}

// Decode decodes a proposal. It does not change data, and keeps no reference to it after the next
// Decode. Errors wrap ErrCorrupt, ErrNewerVersion or ErrUnknownKind.
func (d *Decoder) Decode(data []byte) (Proposal, error) {
	p, count, body, err := decodeHeader(data)
	if err != nil {
		return Proposal{}, err
	}
	r := reader{b: body, arena: d.arena[:0], topUps: d.topUps[:0], format: uint32(data[offFormat])}
	err = d.decodeBody(&p, count, &r)
	d.arena, d.topUps = r.arena[:0], r.topUps[:0]
	if err != nil {
		return Proposal{}, err
	}
	if len(r.b) != 0 {
		return Proposal{}, corrupt("%d bytes after the last field of a proposal of kind %v", len(r.b), p.Kind)
	}
	return p, nil
}

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCorrupt, fmt.Sprintf(format, args...))
}

// decodeHeader checks everything around the body. It checks the checksum before everything that it
// protects, but after the format version, which determines the checksum's place.
func decodeHeader(data []byte) (p Proposal, count uint32, body []byte, err error) {
	if len(data) < Overhead || len(data) > HardMaxBytes {
		return p, 0, nil, corrupt("%d bytes, want %d to %d", len(data), Overhead, HardMaxBytes)
	}
	if data[0] != magic0 || data[1] != magic1 {
		return p, 0, nil, corrupt("it begins with %x, want %x", data[:2], []byte{magic0, magic1})
	}
	if v := data[offFormat]; v == 0 || v > FormatVersion {
		if v == 0 {
			return p, 0, nil, corrupt("format version 0")
		}
		return p, 0, nil, fmt.Errorf("%w: format version %d, this program reads up to %d", ErrNewerVersion, v, FormatVersion)
	}
	end := len(data) - crcLen
	if want, got := binary.LittleEndian.Uint32(data[end:]), checksum(data[:end]); want != got {
		return p, 0, nil, corrupt("CRC-32C is %08x, the proposal says %08x", got, want)
	}
	if flags := binary.LittleEndian.Uint32(data[offFlags:]); flags != 0 {
		return p, 0, nil, fmt.Errorf("%w: the proposal has flags %#x, but this program supports no flags", ErrNewerVersion, flags)
	}
	p.Kind = Kind(data[offKind])
	p.ClusterVersion = binary.LittleEndian.Uint32(data[offClusterVersion:])
	if v := formatOf(p.ClusterVersion); data[offFormat] != v {
		return p, 0, nil, corrupt("format version %d does not match cluster version %d, which uses format %d",
			data[offFormat], p.ClusterVersion, v)
	}
	p.Time = int64(binary.LittleEndian.Uint64(data[offTime:]))
	return p, binary.LittleEndian.Uint32(data[offCount:]), data[headerLen:end], nil
}

func (d *Decoder) decodeBody(p *Proposal, count uint32, r *reader) error {
	want := uint32(1) // count for kinds that carry one item
	switch p.Kind {
	case KindOperations:
		return d.decodeOperations(p, count, r, r.format >= runsFormat)
	case KindSettings:
		return d.decodeSettings(p, count, r)
	case KindMarker:
		p.Term = r.fixed64("term")
	case KindCheckpoint, KindMark, KindTick:
		want = 0
	case KindAnnounce:
		flags := byte(0)
		if p.Member, flags = r.member(); r.err == nil && flags&^memberStays != 0 {
			return fmt.Errorf("%w: a member has flags %#x, but this program knows only %#x", ErrNewerVersion, flags, memberStays)
		}
	case KindForget:
		p.Member.ID = r.long("member id", 1, MaxMemberID)
	case KindExpire, KindAcceptLoss:
		p.Beginning = format.Beginning{
			Sequence: r.fixed64("sequence"), Bytes: r.fixed64("bytes"), Hash: page.Digest{r.fixed64("hash"), r.fixed64("hash")},
			Time: int64(r.fixed64("time")),
		}
	case KindAddToken, KindConfirmToken, KindRemoveToken:
		p.Token = r.token(p.Kind, p.ClusterVersion)
		if r.err == nil && p.Kind == KindAddToken && p.Token.Validate() != nil {
			return corrupt("%v: %v", p.Kind, p.Token.Validate())
		}
	case KindRenewToken:
		p.Token = r.token(KindAddToken, p.ClusterVersion)
		p.OldExpires = int64(r.fixed64("end of the old secrets"))
		if p.Token.Validate() != nil {
			r.fail("token")
		}
	case KindNameCode:
		p.CodeName = r.codeName()
	case KindSurvey:
		want = uint32(len(r.b) / 8)
		for range want {
			p.Early = append(p.Early, int64(r.fixed64("time")))
		}
	case KindDailyLimit:
		p.DailyLimit = r.dailyLimit()
	case KindAdvanceClock:
		p.Advance = r.clockAdvance()
	case KindSaveSink, KindDeleteSink:
		p.Sink = r.sink(p.Kind, p.ClusterVersion)
	case KindRaiseVersion, KindStartClock:
		p.Version = r.fixed32("cluster version")
	default:
		return fmt.Errorf("%w: number %d, cluster version %d", ErrUnknownKind, uint8(p.Kind), p.ClusterVersion)
	}
	if r.err != nil {
		return corrupt("%v: %v", p.Kind, r.err)
	}
	if count != want {
		return corrupt("%v: count %d, want %d", p.Kind, count, want)
	}
	return nil
}

func (d *Decoder) decodeOperations(p *Proposal, count uint32, r *reader, inRuns bool) error {
	if count == 0 || count > format.MaxBatch || int(count) > len(r.b)/minOperation {
		return corrupt("%d operations in %d bytes, want 1 to %d of at least %d bytes", count, len(r.b), format.MaxBatch, minOperation)
	}
	if cap(d.operations) < int(count) {
		d.operations = make([]format.Operation, count)
	}
	p.Operations = d.operations[:count]
	if inRuns {
		return r.runs(p.Operations)
	}
	return r.run(p.Operations, 0, nil, false)
}

// run reads the operations of one caller into ops, from a place on.
func (r *reader) run(ops []format.Operation, from int, caller []byte, isRequest bool) error {
	for i := from; i < len(ops); i++ {
		r.operation(&ops[i])
		ops[i].Caller = caller
		ops[i].SetContinuesRequest(isRequest && i > from)
		switch {
		case r.err == nil:
		case errors.Is(r.err, errUnknownOperation):
			return fmt.Errorf("%w: operation %d: %w", ErrUnknownKind, i, r.err)
		case errors.Is(r.err, errUnknownField):
			return fmt.Errorf("%w: operation %d: %w", ErrNewerVersion, i, r.err)
		default:
			return corrupt("operation %d: %v", i, r.err)
		}
	}
	return nil
}

func (d *Decoder) decodeSettings(p *Proposal, count uint32, r *reader) error {
	if count == 0 || count > MaxSettings {
		return corrupt("%d settings, want 1 to %d", count, MaxSettings)
	}
	d.settings = d.settings[:0]
	last := SettingNumber(0)
	for range count {
		number, kind := SettingNumber(r.fixed16("setting")), settingType(r.byte("setting type"))
		value := r.take("setting value", int(r.byte("setting length")))
		if r.err != nil {
			return corrupt("settings: %v", r.err)
		}
		known := settingTypeOf(number, p.ClusterVersion)
		if known == 0 {
			return fmt.Errorf("%w: setting number %d of type %d", ErrNewerVersion, number, kind)
		}
		if number <= last || kind != known || len(value) != 8 {
			return corrupt("setting number %d of type %d and %d bytes after number %d", number, kind, len(value), last)
		}
		last = number
		d.settings = append(d.settings, Setting{Number: number, Value: binary.LittleEndian.Uint64(value)})
	}
	p.Settings = d.settings
	if p.By = r.long("by", 0, MaxBy); r.err != nil {
		return corrupt("settings: %v", r.err)
	}
	return nil
}

func (r *reader) take(what string, n int) []byte {
	if n > len(r.b) {
		r.fail(what)
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

func (r *reader) fixed16(what string) uint16 {
	if b := r.take(what, 2); b != nil {
		return binary.LittleEndian.Uint16(b)
	}
	return 0
}

func (r *reader) fixed32(what string) uint32 {
	if b := r.take(what, 4); b != nil {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

// long reads a text written by appendLong.
func (r *reader) long(what string, least, most int) string {
	n := int(r.fixed16(what))
	if n < least || n > most {
		r.fail(what)
		return ""
	}
	return string(r.take(what, n))
}

func (r *reader) member() (m Member, flags byte) {
	m = Member{
		ID:              r.long("member id", 1, MaxMemberID),
		MemberAddress:   r.long("member address", 1, MaxAddress),
		ClientAddress:   r.long("client address", 0, MaxAddress),
		OperatorAddress: r.long("operator address", 0, MaxAddress),
	}
	flags = r.byte("flags of a member")
	m.StayNonVoter = flags&memberStays != 0
	m.NewestVersion = r.fixed32("newest cluster version of a member")
	copy(m.Replaces[:], r.take("replaced member", len(m.Replaces)))
	return m, flags
}
