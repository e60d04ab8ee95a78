package workerkind

import (
	"strings"
	"testing"
)

func TestBrokerSinksNeedVersion6(t *testing.T) {
	for _, k := range Kinds {
		kind := k.Name
		err := CheckVersion(kind, 5)
		if isBroker := kind == Kafka || kind == NATS; isBroker != (err != nil) || isBroker && !strings.Contains(err.Error(), "raise-version") {
			t.Errorf("%s at version 5: %v", kind, err)
		}
		if err := CheckVersion(kind, 6); err != nil {
			t.Errorf("%s at version 6: %v", kind, err)
		}
	}
}

func TestEveryKindHasAValidNameOfItsOwn(t *testing.T) {
	for _, k := range Kinds {
		if err := CheckKind(k.Name); err != nil || Of(k.Name) != k || !k.Known() {
			t.Errorf("%+v: %v", k, err)
		}
	}
}
