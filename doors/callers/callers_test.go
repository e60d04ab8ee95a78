package callers

import (
	"errors"
	"strconv"
	"testing"

	"github.com/ballastdb/ballast/client"
)

func newCallers(t *testing.T) (all *Callers, enter func(token int) *Caller) {
	all = New(func(string) (*client.Client, error) { return client.New([]string{"127.0.0.1:1"}) })
	t.Cleanup(func() {
		if err := all.Close(); err != nil {
			t.Error(err)
		}
	})
	return all, func(token int) *Caller {
		t.Helper()
		is, err := all.Enter(strconv.Itoa(token))
		if err != nil {
			t.Fatal(err)
		}
		return is
	}
}

// Each token has a client of its own. Only idle callers are removed, the longest idle first.
func TestIdleCallersMakeRoom(t *testing.T) {
	all, enter := newCallers(t)
	there := make([]*Caller, maxCallers)
	for i := range there {
		there[i] = enter(i)
	}
	if enter(0) != there[0] || there[0].Client == there[1].Client {
		t.Error("callers and clients do not correspond")
	}
	if _, err := all.Enter("one more"); !errors.Is(err, ErrFull) {
		t.Errorf("one more than can be served: %v", err)
	}
	for _, is := range there[:maxIdle+1] { // 0 entered twice, and stays
		all.Leave(is)
	}
	enter(1) // it is no longer idle
	all.Leave(there[maxIdle+1])
	all.Leave(there[maxIdle+2])
	if all.known["0"] != there[0] || all.known["1"] != there[1] || all.known["2"] != nil || all.known["3"] != there[3] {
		t.Error("another caller was removed than the one that was idle for longest")
	}
	enter(maxCallers)
}
