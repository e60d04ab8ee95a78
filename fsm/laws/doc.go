// Package laws checks the laws of credit against what a caller can see: results, entries and reads.
// It knows none of the rules of package ledger, because a model that is written from the rules
// agrees with a wrong rule. Where the laws leave a choice, it accepts every choice.
//
//  1. Credit does not expire while its account owes for charges. Free money in a grant pays that
//     debt at once. Other debt is paid only by cash or a new grant.
//  2. A grant never becomes cash.
//  3. Cash never vanishes. A refund returns to the plain balance what cash paid.
//  4. Undoing leaves no trace.
//  5. The size of the steps does not matter.
//  6. Paid stays paid, and free stays free. What was revoked is not reported as expired.
//  7. An edit changes only what it names.
//  8. What is accepted happens. So booked plus uncharged equals the cost of a charge, once.
//  9. Only use charges a card, and a declined card is left alone. No series of top-ups pays off
//     more debt than three top-ups, unless the account's own debt limit allows that.
//  10. No account can stop its ledger.
//  11. A period costs what its plans cost, by whatever way the customer came there.
//  12. Money is not credit.
//  13. What was taken back was not used.
//  14. No card is charged because of a refusal that no payment could have cured.
//  15. A suspension stops new work, and nothing else.
//  16. A top-up's price is charged and booked, and never lost in silence.
//  17. No lease that begins during a stop allows a charge, and no charge is credited twice or lost.
//  18. Delivered work is paid for, unless a debt limit is stated.
//  19. A dead card is tried once, and a limit always holds.
//  20. Debt beyond the overdraft is earned when it is paid.
//  21. A write-off only removes debt.
//
// A Judge follows one history, whoever made it. Laws 4 and 5, and a part of law 7, compare two
// histories, and laws 11 to 13 need a price list, so they are in the tests. These generate
// histories, and shrink one that fails to a few steps. For a longer run, with other seeds:
//
//	go test ./fsm/laws -laws.times 15 -laws.seed 7
package laws
