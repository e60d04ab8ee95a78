package postgrestests

import (
	"fmt"
	"strings"
	"testing"
)

// addAutoRecharge lets some wallets buy 50.00 whenever they have less than 10.00.
func (s *shop) addAutoRecharge(wallets string) {
	s.do(`CREATE TABLE auto_recharge (wallet int, below_cents int DEFAULT 1000, charge_cents int DEFAULT 5000, card text DEFAULT 'card-7',
		paused boolean DEFAULT false)`, "INSERT INTO auto_recharge VALUES "+wallets, s.sql[topUpsSQL],
		strings.Replace(s.book(), "$$;", s.sql[bookTopUpsSQL]+"$$;", 1))
}

// topUp charges job-N of 25.00, and settles the top-up that this opens.
func (s *shop) topUp(wallet int, payment string) {
	s.t.Helper()
	s.run(fmt.Sprintf(`set -e; ballast charge %d 25.00 --hold job-%[1]d
		ballast topup settle $(ballast topup list -o csv | sed -n 2p | cut -d, -f1) succeeded --reference '%s'`, wallet, payment), 0)
}

// recharged returns the wallets of 1 to 5 whose cards are charged when they spend 25.00.
func (s *shop) recharged() string {
	s.t.Helper()
	return strings.TrimSpace(s.run(`for n in 1 2 3 4 5; do ballast charge $n 25.00 --hold job-$n > /dev/null 2>&1; done
		ballast topup list -o csv 2> /dev/null | sed 1d | cut -d, -f2,5 | sort | xargs`, 0))
}

func TestATopUpIsOnePaymentOnBothSides(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{"feed": backCommand, "sink": leaveCommand} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 2, oneMember)
			s.prepare()
			s.addAutoRecharge("(1), (2)")
			s.step(switchCommand, "Ballast serves")
			s.topUp(1, "pi-1")
			s.topUp(2, "pi-2")
			s.python(`credit_in_ballast(client, "1", 5000, "pi-1", "the top-up's id")
client.reverse(entry_of("old-1"), amount="1.00", in_parts=True, id="refund")
client.chargeback(sequence=entry_of("pi-2"), amount="20.00", id="dispute")`)
			s.awaitSink("dispute")
			s.step(command, "PostgreSQL serves")
			s.do("SELECT apply('pi-1', 1, 5000, 'payment'), apply('pi-2', 2, 5000, 'payment')") // redeliveries
			s.wantSQL(balancesSQL, "5400 3500")
			s.wantSQL("SELECT string_agg(refunded_cents::text, ' ' ORDER BY id) FROM changes WHERE kind = 'payment'", "100 0 0 2000")

			s.do("SELECT apply('dp-1', 1, -1000, 'chargeback')", "UPDATE changes SET refunded_cents = 1000 WHERE id = 'pi-1'")
			s.step(settleCommand)
			s.step(copyCommand)
			s.step(switchCommand, "Ballast serves")
			s.wantSQL("SELECT count(*) FROM ballast.entries WHERE kind = 'past_payment' AND operation_id LIKE 'pi-%'", "0")
			s.run("ballast credit 2 50.00 --id pi-2", 1, "another system")
			s.python(`for payment in "pi-1", "pi-2": client.chargeback(sequence=entry_of(payment))`)
			s.step(backCommand, "PostgreSQL serves")
			s.wantSQL(balancesSQL, "400 500")
		})
	}
}

func TestATopUpThatMayBeCreditedTwiceIsListed(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2, oneMember)
	s.prepare()
	s.step(switchCommand, "Ballast serves")
	s.run("set -e; for n in 1 2; do ballast topup policy $n --below 10.00 --charge 50.00; done", 0)
	s.topUp(1, "")
	s.topUp(2, "pi-2")
	s.run("ballast credit 2 50.00 --id pi-2", 0)
	s.run(backCommand, 5, "unbooked payment 1", "has no reference", "unbooked payment 2 pi-2 50.00 an earlier payment has this id")
	s.wantSQL(balancesSQL, "500 5500")
}

func TestASwitchChargesOnlyTheCardsOfTheView(t *testing.T) {
	t.Parallel()
	s := newShop(t, 5, oneMember)
	s.prepare()
	s.step(copyCommand)
	s.run("set -e; for n in 1 2 3; do ballast topup policy $n --below 10.00 --charge 5.00 --count 3/24h --payment old-card; done", 0)
	s.run(switchCommand, 1, "PostgreSQL still serves", "ballast_move.topups")
	s.addAutoRecharge("(1), (2), (3), (4), (5)")
	s.do("UPDATE auto_recharge SET paused = true WHERE wallet = 2", `CREATE OR REPLACE VIEW ballast_move.topups AS
		SELECT wallet AS account, 10.0 AS threshold, CASE WHEN wallet NOT IN (3, 5) THEN 50.0 END AS amount,
			CASE WHEN wallet IN (3, 5) THEN 70.0 END AS target, card AS payment FROM auto_recharge WHERE NOT paused`)

	s.switchDuring("UPDATE auto_recharge SET paused = true WHERE wallet = 4", 0, "Ballast serves")
	s.wantFenced("DELETE FROM auto_recharge")
	if got, want := s.recharged(), "1,50.00 3,65.00 5,65.00"; got != want {
		t.Errorf("the top-ups are %q, want %q", got, want)
	}
	policy, err := s.client.GetTopUpPolicy(t.Context(), "1")
	if p := policy.GetPolicy(); err != nil || p.GetPaymentReference() != "card-7" || p.GetCountCap().GetLimit() != 3 {
		t.Errorf("a changed policy is %v, %v", p, err)
	}
}

func TestAWayBackPausesTheOldAutoRecharge(t *testing.T) {
	t.Parallel()
	s := newShop(t, 3, oneMember)
	s.prepare()
	s.addAutoRecharge("(1), (2), (3)")
	s.step(switchCommand, "Ballast serves")
	s.topUp(2, "pi-2")
	s.python(`client.reverse(entry_of("pi-2"), amount="1.00", in_parts=True)
client.reverse(entry_of("old-3"), amount="1.00", in_parts=True)
client.chargeback(sequence=entry_of("old-1"), amount="1.00", id="dispute")`)
	s.awaitSink("dispute")
	s.do(s.book())
	s.run(backCommand, 1, "ballast_move.topups", "'1'", "'2'")
	s.do("ALTER VIEW ballast_move.topups RENAME TO hidden")
	s.run(backCommand+" --dry-run", 0, "pause 1", "pause 2")
	s.do("ALTER VIEW ballast_move.hidden RENAME TO topups", strings.Replace(s.book(), "$$;", s.sql[bookTopUpsSQL]+"$$;", 1))
	s.step(leaveCommand, "PostgreSQL serves")
	s.wantSQL("SELECT string_agg(account::text, ' ') FROM ballast_move.topups", "3")

	// Only staff end a pause in Ballast.
	s.step(settleCommand)
	s.do("UPDATE auto_recharge SET paused = false WHERE wallet IN (1, 2)")
	s.run("ballast topup policy 2 --resume", 0)
	if out := s.run(switchCommand, 0, "ballast topup policy 1 --resume"); strings.Contains(out, "policy 2") {
		t.Errorf("a pause that has ended is listed:\n%s", out)
	}
}

func TestASwitchForgetsACardThatTheViewHasLost(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.addAutoRecharge("(1)")
	s.step(switchCommand, "Ballast serves")
	s.step(backCommand, "PostgreSQL serves")
	s.do("UPDATE auto_recharge SET card = NULL")
	s.step(switchCommand, "Ballast serves")
	policy, err := s.client.GetTopUpPolicy(t.Context(), "1")
	if card := policy.GetPolicy().GetPaymentReference(); err != nil || card != "" {
		t.Errorf("the policy has the card %q, %v", card, err)
	}
}

// The card may have been charged, and credit_in_ballast has skipped that payment's webhook.
func TestAnOpenTopUpThatTheSinkLacksIsListed(t *testing.T) {
	t.Parallel()
	for name, commands := range map[string][]string{"back": {backCommand}, "settle": {leaveCommand, settleCommand}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShop(t, 2, oneMember)
			s.prepare()
			s.addAutoRecharge("(1), (2)")
			s.step(switchCommand, "Ballast serves")
			s.run("ballast debit 1 25.00 --id first", 0)
			s.awaitSink("first")
			s.sink.Kill()
			s.run("ballast charge 2 25.00 --hold job", 0)
			var out string
			for _, command := range commands {
				out = s.run(command+" -o csv", 0)
			}
			if strings.Count(out, "open top-up,1,") != 1 || strings.Count(out, "open top-up,2,") != 1 {
				t.Errorf("the list does not have each open top-up once:\n%s", out)
			}
			if !strings.Contains(out, "the sink") {
				t.Errorf("the list does not say that the sink lags:\n%s", out)
			}
		})
	}
}

func TestAPolicyThatASwitchHasTurnedOffKeepsItsTerms(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1, oneMember)
	s.prepare()
	s.addAutoRecharge("(1)")
	s.step(switchCommand, "Ballast serves")
	s.run(`set -e; ballast topup policy 1 --count 3/24h --sum 200.00/30d --price 40.00 --resume
		ballast chargeback old-1 1.00`, 0)
	s.step(backCommand, "PostgreSQL serves")
	s.step(switchCommand, "Ballast serves")
	s.step(backCommand, "PostgreSQL serves")
	s.do("UPDATE auto_recharge SET paused = false, card = 'card-8', charge_cents = 6000")
	s.run(switchCommand, 1, "price")
	s.do("UPDATE auto_recharge SET charge_cents = 5000")
	s.step(switchCommand, "Ballast serves")
	policy, err := s.client.GetTopUpPolicy(t.Context(), "1")
	if p := policy.GetPolicy(); err != nil || p.GetPaymentReference() != "card-8" || p.GetCountCap().GetLimit() != 3 ||
		p.GetSumCap().GetLimit() != 20000 || p.GetPrice() != 4000 {
		t.Errorf("the policy is %v, %v", p, err)
	}
	s.run("ballast topup policy 1", 0, "paused")
}
