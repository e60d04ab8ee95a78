package importtest

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// TestBooksOfCapsForCodes reads a history with caps for codes and extra room with each command.
func TestBooksOfCapsForCodes(t *testing.T) {
	t.Parallel()
	dev, c := startWithClock(t)
	credittest.Play(t, c, func() {})
	credittest.PlayPayments(t, c, func() {})
	credittest.PlayPlans(t, c, func() {})
	credittest.PlayCaps(t, c, func() {})

	dev.says(t, 0, "account activity ida --limit 100", "first refusal by a cap: 5.00/day for image", "extra room of 2.00")
	dev.says(t, 0, "watch --after 0 --to-newest", "account ida has caps of 5.00/day for image", "account ida-key has no caps for 22,23",
		"CAP REFUSED: account ida has no room for 1.00 in 5.00/day for image", "account ida may spend 5.00/day + 2.00 extra for image")
	dev.says(t, 0, "watch --after 0 --to-newest --kind cap_refused -o json", `"reference":"one-more"`, `"only":["image"]`, `"refusing_cap":{`)
	dev.says(t, 0, "export entries -", ",code_caps_set,", ",cap_extra_added,", ",cap_refused,")
	dev.says(t, 0, "export accounts -", "20.00/month 5.00/day=image")
	dev.says(t, 0, "account spenders ida --month 2027-06", "ida-key ida 6.00")
}

func TestCommandsForCapsForCodes(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	dev.must("ledger", "create", "credits", "--asset", "CREDIT", "--scale", "0")
	dev.must("account", "create", "ann", "--ledger", "credits")
	dev.must("account", "create", "bob", "--ledger", "credits")
	dev.says(t, 0, "code name 1 video --ledger credits")
	dev.says(t, 0, "credit ann 100")
	dev.says(t, 0, "account cap ann 50/month --alert 50%,80%,100% --timezone Asia/Tokyo")
	dev.says(t, 0, "account cap ann 10/day --only video,2")
	dev.says(t, 0, "account cap ann 20/24h --only 2,1", "also has 10/day for 2,1")
	dev.says(t, 0, "account cap ann 60/month")
	dev.says(t, 0, "account budget ann", "60/month", "10/day", "20/24h", "video,2")
	dev.says(t, 0, "account budget ann -o json", `"alerts": [ 50, 80, 100 ]`)

	dev.says(t, 0, "debit ann 8 --code video")
	dev.says(t, 1, "debit ann 3 --code 2", "10/day")
	dev.says(t, 0, "debit ann 3")
	dev.says(t, 0, "account cap ann --extra 1/day --only video,2")
	dev.says(t, 0, "debit ann 3 --code 2")
	dev.says(t, 0, "account get ann", "11 of 10/day + 1 for video,2", "14 of 60/month")
	dev.says(t, 1, "account cap ann --extra 1/day", "has no cap for a day", "ballast account budget ann")
	dev.says(t, 2, "account cap ann --extra 1/24h --only video,2", "calendar cap")
	dev.says(t, 2, "account cap ann 1/day --only audio", "audio")
	dev.says(t, 2, "account cap ann 1/day --alert 1%,2%,3%,4%,5%", "--alert")
	dev.says(t, 0, "account cap ann --off", "keeps its caps for codes")
	dev.says(t, 0, "account cap ann --off --only video,2")
	dev.says(t, 0, "debit ann 80 --code 2")

	dev.says(t, 0, "credit bob 7")
	if out := dev.says(t, 0, "account list --below 7", "ann"); strings.Contains(out, "bob") {
		t.Error("bob has 7, and is listed below it")
	}
}

func TestAKeyHasABudgetInTotal(t *testing.T) {
	t.Parallel()
	dev, _ := startWithClock(t)
	for _, command := range []string{
		"ledger create eur --asset EUR --scale 2", "account create ann --ledger eur", "credit ann 1000.00", "account create key --parent ann",
		"account cap key 200.00/total --alert 80%", "charge key 150.00 --id job-1", "clock advance 500d",
	} {
		dev.says(t, 0, command)
	}
	dev.says(t, 1, "debit key 50.01", "200.00/total never resets")
	dev.says(t, 0, "refund job-1 --id refund-1")
	dev.says(t, 0, "debit key 200.00")
	dev.says(t, 0, "clock advance 500d")
	dev.says(t, 1, "debit key 0.01", "200.00/total never resets")
}
