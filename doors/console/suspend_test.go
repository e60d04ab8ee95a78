package console_test

import (
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestSuspendComesFirst(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewCreateChildAccount("key", "ann"))
	s.signInAs("eve")
	s.read("?q=ann", "Suspend Freeze", "!Unfreeze")
	form := s.read("suspend?account=ann", "Work that is running still pays, even if it has no hold")
	s.send("suspend", fieldsOf(form, "reason", "unpaid"), 200, "ann was suspended", "Suspended: no new work",
		"End suspension Freeze", "!Frozen")
	s.do(client.NewCharge("key", 100))
	s.read("?q=key", "ann is suspended")
	s.read("?status=suspended", "1 account", "ann Suspended")
	s.read("suspend?account=ann", "suspended already")
	s.read("unfreeze?account=ann", "The suspension ends")

	s.send("freeze", fieldsOf(s.read("freeze?account=ann"), "reason", "fraud"), 200, "Frozen: only held work pays", "!no new work")
	s.read("suspend?account=ann", "This account is frozen", "!What will happen")
}

func TestTheEndOfASuspensionIsNotCalledUnfrozen(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.signInAs("eve")
	s.send("suspend", fieldsOf(s.read("suspend?account=ann"), "reason", "unpaid"), 200)
	s.send("end-suspension", fieldsOf(s.read("end-suspension?account=ann"), "reason", "paid"), 200,
		"The suspension of ann has ended", "Freeze or suspension ended", "!unfrozen")
}
