package cells

import (
	"math/big"
	"testing"
)

func TestUnitIsAPowerOfTen(t *testing.T) {
	for text, want := range map[string]Unit{
		"0.01": "0.01", ".010000": "0.01", "1.00": "1", "0.000000000000000001": "0.000000000000000001",
		"": "", "0": "", "0.05": "", "100": "", "-0.01": "", "0,01": "", "cents": "", "0.0000000000000000001": "",
	} {
		var got Unit
		if err := got.Set(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzUnitMovesOnlyThePoint(f *testing.F) {
	for _, number := range []string{"1250", "-5", "0", "12.5", "1.5e-05", "+.5", "007", "five", "1/2"} {
		f.Add(number, uint8(2))
	}
	f.Fuzz(func(t *testing.T, number string, decimals uint8) {
		unit := UnitOf(uint32(decimals % 19))
		whole := unit.ToWhole(number)
		if !numberText.MatchString(number) {
			if whole != number {
				t.Fatalf("%q became %q", number, whole)
			}
			return
		}
		exact := func(text string) *big.Rat { value, _ := new(big.Rat).SetString(text); return value }
		if exact(whole).Cmp(new(big.Rat).Mul(exact(number), exact(string(unit)))) != 0 || exact(unit.FromWhole(whole)).Cmp(exact(number)) != 0 {
			t.Fatalf("%s of %s: %s, and back %s", number, unit, whole, unit.FromWhole(whole))
		}
	})
}
