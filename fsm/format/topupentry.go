package format

// TopUpChange has an entry's details about a top-up.
type TopUpChange struct {
	ID       string
	Previous uint64 // sequence number of the top-up's previous entry; 0: this is its first
	Amount   int64
	Lease    uint32 // number of its newest lease; 0: none yet
	// Until is the end of the lease (EntryTopUpLeased, EntryTopUpUnknown) or of the back-off
	// (EntryTopUpDeclined), otherwise 0.
	Until int64
	// LookupOnly means that the lease's holder may look up the charge but must not charge. Ended is
	// set on the top-up's last entry.
	LookupOnly, Ended bool
	// NeedsCharge is set on the end of a top-up if the next top-up also waits for a new charge.
	NeedsCharge bool
}

// TopUpDetails is a TopUpChange in a Draft. Its id is the 16 bytes of a UUID.
type TopUpDetails struct {
	ID                [16]byte
	Previous          uint64
	Amount            int64
	Lease             uint32
	Until             int64
	LookupOnly, Ended bool
	NeedsCharge       bool
}

// TopUpTerms is a policy as recorded in an entry. The zero value means that the policy was removed.
type TopUpTerms struct {
	On                                              bool
	Source                                          uint32 // slot
	Threshold, Amount, Target, BackOff, KeyLifetime int64
	RoundTo                                         int64 // 0: the currency's usual unit
	CountCap, SumCap                                Cap
	Payment                                         string
}

// HeldBack says what a top-up that is due waits for.
type HeldBack struct {
	// Obstacle has the numbers of ballast.v1.TopUpObstacle.
	Obstacle uint8
	// Until is the log time from which the policy's caps have room; 0: waiting does not help.
	Until int64
}

// Flags in the details of top-up entries.
const (
	detailLookupOnly  = 1 << 0
	detailTopUpEnded  = 1 << 1
	detailNeedsCharge = 1 << 2 // from cluster version 9 on
	detailTopUpFlags  = 1<<3 - 1
	detailPolicyOn    = 1 << 0
	detailUnit        = 1 << 1 // version 2 only: the rounding unit comes last
	detailPolicyFlags = 1<<2 - 1
)

const (
	heldBackDetails = 9
	topUpDetails    = 45
	policyDetails   = 78 // without the payment reference and the rounding unit
)

func appendTopUpDetails(dst []byte, t *TopUpDetails) []byte {
	dst = append(dst, detailLookupOnly*bit(t.LookupOnly)|detailTopUpEnded*bit(t.Ended)|detailNeedsCharge*bit(t.NeedsCharge))
	dst = append(dst, t.ID[:]...)
	dst = le.AppendUint64(dst, t.Previous)
	dst = le.AppendUint64(dst, uint64(t.Amount))
	dst = le.AppendUint32(dst, t.Lease)
	return le.AppendUint64(dst, uint64(t.Until))
}

func appendPolicyDetails(dst []byte, p *TopUpTerms) []byte {
	flags := detailPolicyOn*bit(p.On) | detailUnit*bit(p.RoundTo != 0)
	dst = le.AppendUint32(append(dst, flags), p.Source)
	for _, n := range [...]int64{
		p.Threshold, p.Amount, p.Target, p.BackOff, p.KeyLifetime, p.CountCap.Window, p.CountCap.Limit, p.SumCap.Window, p.SumCap.Limit,
	} {
		dst = le.AppendUint64(dst, uint64(n))
	}
	dst = append(append(dst, byte(len(p.Payment))), p.Payment...)
	if p.RoundTo != 0 {
		dst = le.AppendUint64(dst, uint64(p.RoundTo))
	}
	return dst
}

func (e *Entry) decodeTopUp(b []byte) error {
	if len(b) != topUpDetails || b[0] > detailTopUpFlags {
		return corrupt("kind %d has %d bytes of details, want %d", e.Kind, len(b), topUpDetails)
	}
	e.TopUp = &TopUpChange{
		ID: string(AppendUUID(nil, b[1:17])), Previous: le.Uint64(b[17:]), Amount: i64(b[25:]), Lease: le.Uint32(b[33:]), Until: i64(b[37:]),
		LookupOnly: b[0]&detailLookupOnly != 0, Ended: b[0]&detailTopUpEnded != 0, NeedsCharge: b[0]&detailNeedsCharge != 0,
	}
	return nil
}

func (e *Entry) decodeHeldBack(b []byte) error {
	if len(b) != heldBackDetails {
		return corrupt("kind %d has %d bytes of details, want %d", e.Kind, len(b), heldBackDetails)
	}
	e.HeldBack = &HeldBack{Obstacle: b[0], Until: i64(b[1:])}
	return nil
}

func (e *Entry) decodePolicy(b []byte) error {
	want, payment := policyDetails, 0
	if len(b) >= policyDetails {
		payment = int(b[policyDetails-1])
		want += payment
		if b[0]&detailUnit != 0 {
			want += 8
		}
	}
	if len(b) != want || payment > MaxPaymentLen || b[0] > detailPolicyFlags {
		return corrupt("kind %d has %d bytes of details, want %d and a payment reference", e.Kind, len(b), policyDetails)
	}
	n := func(i int) int64 { return i64(b[5+8*i:]) }
	e.Policy = &TopUpTerms{
		On: b[0]&detailPolicyOn != 0, Source: le.Uint32(b[1:]), Threshold: n(0), Amount: n(1), Target: n(2), BackOff: n(3), KeyLifetime: n(4),
		CountCap: Cap{n(5), n(6)}, SumCap: Cap{n(7), n(8)}, Payment: string(b[policyDetails : policyDetails+payment]),
	}
	if b[0]&detailUnit != 0 {
		e.Policy.RoundTo = i64(b[policyDetails+payment:])
	}
	return nil
}
