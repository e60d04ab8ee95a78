package redis_test

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/migrate/standby"
)

// An id that Redis has applied gets the script's answer for a repeat, even if it was refused here.
func TestScriptsRepeatIDsFromRedis(t *testing.T) {
	s := open(t, map[string]string{"redis_scripts": declared(t, declare(
		"charge",
		`do = 'debit'; key = 'KEYS[1]'; amount = 'ARGV[1]'; id = 'KEYS[2]'; retry_refused = true; `+
			`applied = '[1, balance]'; repeated = '[0, balance]'; insufficient = '-1'; unknown = 'nil'`,
	))})
	c := s.connect()
	c.want("-1", "EVAL charge 2 balance:alice paid:refused 30")
	c.want("100", "BALLAST.CREDIT balance:alice 100 paid:other")
	for _, id := range []string{"paid:new", "paid:refused"} {
		_, err := s.client.Submit(t.Context(), standby.UseUpID("usd", id))
		must(t, err)
		for range 2 {
			c.want("[0 100]", "EVAL charge 2 balance:alice "+id+" 30")
		}
		c.want("applied", "BALLAST.OUTCOME "+id)
		c.want(`-CONFLICT the id "`+id+`" was already applied in another system`, "BALLAST.DEBIT balance:alice 30 "+id+" ATTEMPT 9")
	}
	c.want("-CONFLICT", "EVAL charge 2 balance:alice paid:other 30")
	c.want("[1 70]", "EVAL charge 2 balance:alice paid:fresh 30")

	// The id of another ledger's payment must not make a new one look booked.
	_, err := s.client.CreateLedger(t.Context(), "eur", "EUR", 2)
	must(t, err)
	_, err = s.client.Submit(t.Context(), standby.UseUpID("eur", "paid:foreign"))
	must(t, err)
	c.want("-CONFLICT", "EVAL charge 2 balance:alice paid:foreign 30")
}

// With retry_standby, only the refusals of a standby are not final.
func TestScriptsRetryAfterStandby(t *testing.T) {
	const fields = `do = 'credit'; signed = true; key = 'KEYS[1]'; amount = 'ARGV[1]'; id = 'KEYS[2]'; ` +
		`applied = 'balance'; repeated = '-1'; insufficient = '-2'; unknown = 'nil'`
	s := open(t, map[string]string{"redis_scripts": declared(t, declare("old", fields), declare("add", fields+"; retry_standby = true"))})
	standby, c := limits.StandbyAccount("usd"), s.connect()
	c.want("100", "BALLAST.CREDIT balance:alice 100 first")
	s.beginStandby()
	for range 2 {
		c.want("-ACCOUNT_FROZEN", "EVAL old 2 balance:alice a 10")
		c.want("-ACCOUNT_FROZEN", "EVAL add 2 balance:alice b 10")
		c.want("-ACCOUNT_FROZEN", "EVAL add 2 balance:alice c -100")
		c.want("-ACCOUNT_FROZEN", "EVAL add 2 balance:alice d 5")
	}
	_, err := s.client.Submit(t.Context(), client.NewSetFrozen(standby, client.Thawed))
	must(t, err)
	c.want("-ACCOUNT_FROZEN", "EVAL old 2 balance:alice a 10")
	c.want("110", "EVAL add 2 balance:alice b 10")
	c.want("-1", "EVAL add 2 balance:alice b 10")
	c.want("10", "BALLAST.DEBIT balance:alice 100 second")
	c.want("-2", "EVAL add 2 balance:alice c -100")
	c.want("110", "BALLAST.CREDIT balance:alice 100 third")
	c.want("-2", "EVAL add 2 balance:alice c -100")
	for _, want := range []string{"[115]", "[-1]"} {
		if got := c.transaction("EVAL add 2 balance:alice d 5"); got != want {
			t.Errorf("in a transaction: %s, want %s", got, want)
		}
	}
}

// A refusal that the same call overcomes is not called final.
func TestScriptsThatRetryAreNotToldOtherwise(t *testing.T) {
	const fields = `do = 'credit'; key = 'KEYS[1]'; amount = 'ARGV[1]'; id = 'KEYS[2]'; applied = 'balance'; unknown = 'nil'; `
	s := open(t, map[string]string{"redis_scripts": declared(t,
		declare("final", fields), declare("refused", fields+"retry_refused = true"), declare("standby", fields+"retry_standby = true"))})
	s.beginStandby()
	for _, script := range []string{"final", "refused", "standby"} {
		got, err := s.connect().conn.Do("EVAL", script, "2", "balance:alice", script, "1")
		if err != nil || !strings.Contains(got, "on standby") || strings.Contains(got, "This is final") != (script == "final") {
			t.Errorf("%s: %s, %v", script, got, err)
		}
	}
}

func (s *site) beginStandby() {
	standby := limits.StandbyAccount("usd")
	create := client.NewCreateAccount(standby, "usd", client.Limits{}, client.WithReference(limits.StandbyReference))
	_, err := s.client.Submit(s.t.Context(), create, client.NewSetFrozen(standby, client.FullyFrozen))
	must(s.t, err)
}
