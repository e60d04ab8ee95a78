package callers

import (
	"strings"
	"testing"
	"unsafe"
)

// A Redis key can have 256 KiB behind the account's id.
func TestScalesDoNotKeepTheRequest(t *testing.T) {
	_, enter := newCallers(t)
	scales, key := &enter(1).Scales, "alice?id="+strings.Repeat("x", 1000)
	scales.Put(key[:5], 2)
	if scale, known := scales.Get("alice"); !known || scale != 2 {
		t.Fatalf("scale %d, known %v", scale, known)
	}
	for account := range scales.of {
		if unsafe.StringData(account) == unsafe.StringData(key) {
			t.Error("the cache keeps the whole key in memory")
		}
	}
}
