package main

import (
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// withCreditKinds adds the kinds about grants, allowances and alerts to a feed and its words.
func withCreditKinds(entries []*ballastv1.Entry, words []string) ([]*ballastv1.Entry, []string) {
	add := func(text string, kind ballastv1.EntryKind, e *ballastv1.Entry) {
		e.Sequence, e.Kind, e.LogTime, e.Ledger, e.Scale, e.OperationId = uint64(len(entries)+1), kind, fakeTime, "usd", 2, "op"
		entries, words = append(entries, e), append(words, text)
	}
	const until = " until 2023-11-14 22:13:20 UTC"
	trial := &ballastv1.GrantChange{Id: "trial", Amount: 500, Left: 400, ExpiresAt: fakeTime}
	given := func() *ballastv1.Entry {
		return &ballastv1.Entry{DebitAccount: "@usd/credits", CreditAccount: "alice", Amount: 500, CreditPosted: 400, Grant: trial}
	}
	taken := func(to string, due int64) *ballastv1.Entry {
		return &ballastv1.Entry{DebitAccount: "alice", CreditAccount: to, Amount: 400, Grant: trial, DueTime: due}
	}
	add("grant of 5.00 to alice (now 4.00)"+until+", 1.00 of it pays off debt", ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, given())
	add("allowance of 5.00 to alice (now 4.00)"+until+", 1.00 of it pays off debt", ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED, given())
	add("grant started of 5.00 to alice (now 4.00)"+until+", 1.00 of it pays off debt", ballastv1.EntryKind_ENTRY_KIND_GRANT_STARTED, given())
	add("grant scheduled for alice: 5.00 only for video from 2023-11-14 22:13:20 UTC", ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED,
		&ballastv1.Entry{CreditAccount: "alice", Grant: &ballastv1.GrantChange{
			Amount: 500, Waiting: new(int64(500)), StartsAt: new(int64(fakeTime)), Only: []string{"video"},
		}})
	add("GRANT ENDS SOON: trial of alice has 4.00 left"+until, ballastv1.EntryKind_ENTRY_KIND_GRANT_ENDING,
		&ballastv1.Entry{CreditAccount: "alice", Grant: trial})
	add("ALLOWANCE ALERT: account alice has 4.00 spent of 5.00 (images), 80%", ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_ALERT,
		&ballastv1.Entry{CreditAccount: "alice", AllowanceAlert: &ballastv1.AllowanceAlert{Name: "images", Percent: 80, Spent: 400, Credit: 500}})
	add("grant trial of alice extended"+until, ballastv1.EntryKind_ENTRY_KIND_GRANT_EXTENDED,
		&ballastv1.Entry{CreditAccount: "alice", Grant: trial})
	add("payout 4.00 from alice (now 1.00) to @usd/credits (now 0.00)", ballastv1.EntryKind_ENTRY_KIND_PAYOUT,
		&ballastv1.Entry{DebitAccount: "alice", CreditAccount: "@usd/credits", Amount: 400, DebitPosted: 100})
	add("CHARGEBACK: 4.00 from alice (now -3.00), for 500 JPY of the payment in entry 7", ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK,
		&ballastv1.Entry{
			DebitAccount: "alice", CreditAccount: "@usd/credits", Amount: 400, DebitPosted: -300,
			Chargeback: &ballastv1.ChargebackRecord{PaymentSequence: 7, Amount: 500, Currency: "JPY"},
		})
	add("grant revoked: 4.00 of trial, from alice (now 0.00)", ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, taken("@usd/credits", 0))
	add("grant expired: 4.00 of trial, from alice (now 0.00), counts from 2023-11-14 22:13:19 UTC",
		ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED, taken("@usd/expired", fakeTime-1e9))
	add("rollover of 5.00 for alice"+until+", 5.00 from grant old", ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED,
		&ballastv1.Entry{CreditAccount: "alice", Grant: trial, Parts: []*ballastv1.GrantPart{{Grant: "old", Amount: 500}}})
	add("grants pay 5.00 of the debt of alice, 5.00 from grant old", ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID,
		&ballastv1.Entry{CreditAccount: "alice", Parts: []*ballastv1.GrantPart{{Grant: "old", Amount: 500}}})
	add("account alice has an allowance of 20.00 every month, 12 times", ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET,
		&ballastv1.Entry{CreditAccount: "alice", Allowance: &ballastv1.SetAllowance{Amount: 2000, Every: "month", Times: 12}})
	alert := &ballastv1.CalendarCapUse{Cap: &ballastv1.CalendarCap{Period: "day", Limit: 1000}, Used: 800, ResetsAt: fakeTime}
	add("CAP ALERT: account alice has used 8.00 of 10.00/day, which resets at 2023-11-14 22:13:20 UTC",
		ballastv1.EntryKind_ENTRY_KIND_CAP_ALERT, &ballastv1.Entry{CreditAccount: "alice", Alert: alert})
	video := []string{"video"}
	add("account alice has caps of 10.00/day for video", ballastv1.EntryKind_ENTRY_KIND_CODE_CAPS_SET,
		&ballastv1.Entry{CreditAccount: "alice", Only: video, CalendarCaps: []*ballastv1.CalendarCap{alert.GetCap()}})
	extended := &ballastv1.CalendarCapUse{Cap: alert.GetCap(), Extra: new(int64(200)), ResetsAt: fakeTime}
	add("account alice may spend 10.00/day + 2.00 extra"+until, ballastv1.EntryKind_ENTRY_KIND_CAP_EXTRA_ADDED,
		&ballastv1.Entry{CreditAccount: "alice", Asked: 200, Cap: extended})
	add("CAP REFUSED: account alice has no room for 3.00 in 10.00/day for video", ballastv1.EntryKind_ENTRY_KIND_CAP_REFUSED,
		&ballastv1.Entry{CreditAccount: "alice", Asked: 300, Only: video, RefusingCap: &ballastv1.RefusingCap{Period: "day", Limit: 1000}})
	return entries, words
}
