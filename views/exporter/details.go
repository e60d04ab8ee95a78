package exporter

import (
	"bytes"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Details returns the fields that only some kinds of entries have, and that have no column of their
// own. They form a JSON object with the wire's names; empty if there are none.
func Details(e *ballastv1.Entry) (string, error) {
	rest := &ballastv1.Entry{
		Asset: e.GetAsset(), Limits: e.GetLimits(), Freeze: e.GetFreeze(), Caps: e.GetCaps(), LowBalance: e.GetLowBalance(),
		TopUp: e.GetTopUp(), TopUpPolicy: e.GetTopUpPolicy(), Parts: e.GetParts(), Grant: e.GetGrant(), Overrun: e.GetOverrun(),
		Excess: e.GetExcess(), Spenders: e.GetSpenders(), Payer: e.GetPayer(), Parent: e.GetParent(), Allowance: e.GetAllowance(),
		CalendarCaps: e.GetCalendarCaps(), Alert: e.GetAlert(),
		Only: e.GetOnly(), OnlyNumbers: e.GetOnlyNumbers(), Cap: e.GetCap(), RefusingCap: e.GetRefusingCap(),
		Chargeback: e.GetChargeback(), Disputed: e.Disputed, ReversesPayout: e.ReversesPayout, OpeningBalance: e.OpeningBalance,
		DebitRestricted: e.DebitRestricted, CreditRestricted: e.CreditRestricted, AllowanceAlert: e.GetAllowanceAlert(),
	}
	b, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(rest)
	var out bytes.Buffer
	if err == nil {
		err = json.Compact(&out, b) // protojson varies its spaces on purpose
	}
	switch {
	case err != nil:
		return "", fmt.Errorf("details of entry %d: %w", e.GetSequence(), err)
	case out.String() == "{}":
		return "", nil
	}
	return out.String(), nil
}
