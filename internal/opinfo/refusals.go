package opinfo

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	neverOpens   = "this policy could never open a top-up: its smallest charge is {asked}"
	unfrozen     = "it is unfrozen ([set_frozen])"
	ledgerServed = "your calls reach a cluster in which the ledger is not on standby"
	seeCaps      = "To see its caps: [get_budget]"
	seeGrants    = "To see the account's grants: [list_grants]"

	startAgain    = "To start it again, make a new operation with all of its terms and [replace]"
	earlierAnswer = "This is the answer to an earlier call with the same id. Repeat this call with a new [id]"

	giveMore      = "To give the customer more: [create_grant] with [free]. " + creditIsASale
	creditIsASale = "A plain credit counts as a sale"

	chargeInstead = "To book delivered work anyway, use [create_charge]"
	chargeTheHold = chargeInstead + " with [hold] {hold}"
	beyondOverrun = "account {account}: insufficient funds: asked {asked}, the most that would pass is {passing}{in_ledger}{other_credit}; " +
		"an overrun needs a stated debt limit that covers the rest"

	beyondLimits = "account {account}: insufficient funds: without its grants and what is held it has {available}, and these limits " +
		"allow no less than {asked}. Grants do not count, because they can end"
)

// These words replace those of a frozen account if the hold that a charge names is unknown.
const (
	FrozenWithoutHoldCause  = "account {account} is frozen, so it pays only for work that it has held, and no hold {hold} is known"
	FrozenWithoutHoldRemedy = "Check the id of the hold. If the id is right, unfreeze the account ([set_frozen]), and make a new " +
		"attempt with the same [hold], so that the job is booked only once"
)

// RetryAfterRestore is a part of the advice for each conflict with an operation that took effect.
// One that was rebuilt from its entry may differ from what its caller sent, and nothing marks it.
const RetryAfterRestore = "After a restore, even an exact retry can get this answer: take it as done, and use no new id"

var paymentNotKept = variant{when: isKind[ballastv1.Chargeback], cause: "there is no {subject} in the history that is kept"}

// refusals has a row for each result code but APPLIED.
var refusals = map[ballastv1.ResultCode]Refusal{
	// Ids and groups.
	ballastv1.ResultCode_RESULT_CODE_INVALID: {Fault: Malformed, OfID: true, Cause: "a field is out of its documented bounds"},
	ballastv1.ResultCode_RESULT_CODE_CONFLICT: {
		Fault: Clashes, OfID: true, Cause: "the id {id} was used before for another operation",
		Remedy: "A retry needs the same [reference], [code] and [event_time] too. If this is a different change, give it a new [id]",
		variants: []variant{{
			when:   sets("overrun"),
			remedy: "This charge may have been booked, even late or in part. Before you give it a new [id], look the id up: [find]",
		}, {
			when:   isKind[ballastv1.Charge],
			remedy: "A job is charged once, so a retry must ask for the same. To see what was booked: [find]",
		}, {
			when: func(_ *ballastv1.Operation, r *ballastv1.Result) bool { return r.GetSequence() != 0 },
			remedy: "A retry needs the same [reference], [code] and [event_time] too. " + RetryAfterRestore +
				". If this is a different change, give it a new [id]",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_SUPERSEDED: {
		Fault: Clashes, OfID: true, Cause: "operation id {id} already has an attempt above {attempt}",
		Remedy: "To see the newest attempt's answer: [get_operation]",
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_OLD: {
		OfID: true, Cause: "operation id {id} is too old to be tried, and the outcome of earlier calls with this id is no longer known",
		Remedy:   "Check your books of record before you make this change again",
		variants: []variant{{when: isFirstCharge, remedy: "Check that the job was not settled in another way", once: "you are sure"}},
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_EARLY: {
		Cause: "the operation is stamped more than a minute ahead of the cluster's time: check this machine's clock",
		Once:  "its time has come",
	},
	ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED: {
		Cause: "another operation of its group was refused", Once: "the whole group can pass",
		StaffCause: "One of the refunds was refused, so none was made.",
	},

	// Ledgers and accounts.
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER:  {Fault: Missing, Cause: "there is no ledger {ledger}", Once: "it exists"},
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT: {Fault: Missing, Cause: "there is no account {account}", Once: "it exists"},
	ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS:   {Fault: Exists, Cause: "there is a ledger {name} already"},
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:  {Fault: Exists, Cause: "there is an account {account} already"},
	ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH: {
		Cause: "accounts {subject} and {credit_account} belong to different ledgers",
		variants: []variant{
			{when: isKind[ballastv1.CreateAccount], cause: "the parent {parent} does not belong to ledger {ledger}"},
			{when: isKind[ballastv1.CaptureHold], cause: "hold {hold} and account {credit_account} belong to different ledgers"},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT:   {Cause: "account {account} is also the account that is debited"},
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED: {Cause: "account {account} is closed"},
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN: {
		Cause: "account {account} is frozen", Once: unfrozen,
		variants: []variant{
			{when: isLateCopy, cause: "the reference " + limits.StandbyReference + " is only for copies into a ledger on standby"},
			{when: wasByStandby, cause: "the ledger was on standby ({account}) when this attempt first arrived", once: ledgerServed},
			{when: byStandby, cause: "the ledger is on standby ({account}): another cluster or system has its balances", once: ledgerServed},
			{
				when: isKind[ballastv1.Payout], cause: "account {account} is frozen or suspended", once: unfrozen,
				remedy: "Unfreezing alone may charge its card. To pay out safely, follow docs/recipes/customer-leaves.md",
			},
			{when: isNewWork, cause: "account {account} is frozen or suspended", once: unfrozen},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH: {
		Fault: Clashes, Cause: "account {account} has changed: its version is {version}, not {if_version}",
	},
	ballastv1.ResultCode_RESULT_CODE_LABEL_MISMATCH: {
		Fault: Clashes, Cause: "account {account} does not have the labels that [if_labels] requires", Once: "it has them",
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LABELS: {
		Cause:  fmt.Sprintf("account {account} would have more than %d labels", limits.Labels),
		Remedy: "Take some away with [remove]", Once: "it has fewer",
	},
	ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY: {
		Cause:  "account {account} still has money posted or held, or a grant that has not started",
		Remedy: "End its holds, revoke its grants, and pay out its cash or settle its debt", Once: "it is empty",
	},
	ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED: {Cause: "the store has reached its limit of ledgers, accounts or holds"},
	ballastv1.ResultCode_RESULT_CODE_HAS_PARENT: {
		Cause:  "account {account} has a parent, and so no money of its own",
		Remedy: "Use its root. The root is the last level in: [get_budget]",
	},
	ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN: {
		Cause: "account {account} has children that are open", Once: "they are closed ([list_children])",
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS: {
		Cause:  fmt.Sprintf("account {account} cannot be a parent: there are at most %d levels", limits.Levels),
		Remedy: "Choose a parent that is higher up",
	},

	// Amounts and caps.
	ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS: {
		Available: "available", Cause: "account {account}: insufficient funds: {amounts}{in_ledger}{other_credit}", Once: "there is money",
		StaffCause: "The account that received the money does not have that much available.",
		variants: []variant{
			{
				when: sets("floor"), cause: beyondLimits, once: "it has that much",
				remedy: "To withdraw an overdraft that is in use, follow docs/recipes/overdraft.md",
			},
			{when: isKind[ballastv1.SetLimits], cause: beyondLimits, once: "it has that much"},
			{
				when: isKind[ballastv1.Payout], remedy: "To refund a grant, use [revoke_grant]", once: "there is cash",
				cause: "account {account}: insufficient funds: {available} can be paid out; grants, holds and the overdraft do not " +
					"count{in_ledger}",
			},
			{when: overrunsToPayee, cause: beyondOverrun, once: "there is money"}, // a charge has no payee
			{when: overrunsHold, cause: beyondOverrun, remedy: chargeTheHold, once: "there is money"},
			{when: sets("overrun"), cause: beyondOverrun, remedy: chargeInstead, once: "there is money"},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED: {
		Available: "room below the ceiling", Room: true,
		Cause: "account {account}: ceiling exceeded: {amounts}{in_ledger}", Once: "there is room",
		StaffCause: "The balance would rise above the account's ceiling.",
		variants: []variant{
			{
				when: isKind[ballastv1.SetLimits], once: "the balance is lower",
				cause: "account {account}: its balance is above the requested ceiling, {ceiling}",
			},
			{
				when: isKind[ballastv1.SetTopUpPolicy], remedy: "Charge less, or raise the ceiling",
				cause: neverOpens + ", and at most {available} fits below the account's ceiling",
			},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED: {
		Available: "its bound allows", Room: true, Once: "there is room",
		Cause: "account {account}: the change would cross [bound] {bound}: asked {asked}, the most that would pass is {passing}{in_ledger}",
	},
	ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED: {
		Available: "the caps allow", StaffName: "over budget", Once: "there is room",
		Cause: "account {account}: its caps allow less at the moment: asked {asked}, room {available}{in_ledger}{cap}",
		variants: []variant{
			{when: isKind[ballastv1.SetTopUpPolicy], cause: neverOpens + ", and [sum_cap] allows {available}", remedy: "Raise [sum_cap]"},
			{
				when: byTotalCap, once: "the cap is raised",
				cause: "account {account}: its caps allow less: asked {asked}, room {available}{in_ledger}{cap}",
			},
			{when: isAboveCap, once: "the cap is raised"},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_OVERFLOW: {
		Cause: "account {account}: its balance would leave the range of 64 bits", Once: "there is room",
		variants: []variant{
			{
				when: isKind[ballastv1.SetTopUpPolicy], remedy: "Charge less, or use a ledger with a smaller scale",
				cause: "top-ups of {asked} could use up the ledger's range of 64 bits: the most is {available}",
			},
			{
				when: isKind[ballastv1.Charge], remedy: "Check the cost. If the cost is right, use a new ledger with a smaller scale",
				cause: "account {account}: a charge of {asked} could use up the 64 bits of its ledger",
			},
			{when: namesMost, cause: "account {account}: {asked} could use up the 64 bits of its ledger; give at most {available}"},
			{
				when: namesNoAccount, remedy: "Check the amount. If the amount is right, use a new ledger with a smaller scale",
				cause: "the ledger's total of credits or debits would leave the range of 64 bits",
			},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP: {
		Fault: Missing, Cause: "account {account} has no cap for a {period}{for_codes}", Remedy: seeCaps, Once: "it has that cap",
		variants: []variant{{
			when: addsToTotal, cause: "account {account} has no total cap{for_codes}", remedy: seeCaps, once: "it has that cap",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS: {
		Cause:  fmt.Sprintf("account {account} would have more than %d caps in all its lists", limits.AccountCaps),
		Remedy: seeCaps, Once: "it has fewer",
	},
	ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_OFF: {
		Cause:    "the allowance of account {account} is off, and stays off",
		Remedy:   startAgain,
		variants: []variant{{when: sets("keep_off"), remedy: startAgain + ", and without [keep_off]"}},
	},
	ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_EXISTS: {
		Fault: Exists, Cause: "account {account} has or had this allowance, and an opening balance never changes one",
		Remedy: "To change the allowance, set its terms without [opening_balance]. To bring a second plan, give it a [name]",
	},
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_POLICY_OFF: {
		Cause: "the top-up policy of account {account} is off, and stays off", Remedy: startAgain,
	},
	ballastv1.ResultCode_RESULT_CODE_DROPS_TERMS: {
		Cause:    "the operation leaves out terms that account {account} has: {dropped_terms}",
		Remedy:   "To keep them, add the field merge. To remove them, add [replace]",
		variants: []variant{{when: sets("replace"), remedy: earlierAnswer}},
	},
	ballastv1.ResultCode_RESULT_CODE_INCOMPLETE_TERMS: {
		Fault: Missing, Cause: "account {account} has no such allowance that is on, so there are no terms to keep",
		Remedy: "To start one, give an amount and [every]", Once: "it has one",
		variants: []variant{{
			when: isKind[ballastv1.SetTopUpPolicy], cause: "account {account} has no top-up policy, so there are no terms to keep",
			remedy: "Set one with [threshold] and what to charge", once: "it has one",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS: {
		Cause:  "the new terms do not fit those that account {account} keeps",
		Remedy: "A free allowance has no price, so remove the term free when you give one", Once: "it has other terms",
		variants: []variant{{
			when: sets("period_ends_at"), cause: "the present period of this schedule does not end at the time that was given",
			remedy: "Check [period_ends_at], [every] and [timezone], and that [from] has the day and the time at which the plan first began",
		}, {
			when: isKind[ballastv1.SetTopUpPolicy], once: "it has other terms",
			remedy: "If the policy has a price, give [price] with a new amount, and remove the price before you set a target or a source. " +
				"A target must be at least the threshold. The amount must fit the cap on the sum, and be a multiple of the rounding unit",
		}, {
			when: isKind[ballastv1.SetVelocity], remedy: seeCaps, once: "it has fewer",
			cause: fmt.Sprintf("with those that it keeps, account {account} would have more than %d caps in this list, or more than %d "+
				"rolling ones", limits.AllCaps, limits.Caps),
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_DAILY_LIMIT_EXCEEDED: {
		Available: "left", Room: true, Cause: "this is above your daily limit for goodwill, refunds and write-offs: {amounts}{in_ledger}",
		Once:       "the next day has begun in UTC, or an operator has raised the limit",
		StaffCause: "This is above your daily limit for goodwill, refunds and write-offs. Ask a colleague, or wait until midnight UTC.",
	},

	// Holds.
	ballastv1.ResultCode_RESULT_CODE_HOLD_RESERVED: {
		Cause: "hold {hold} is reserved for a transfer or a payout, so a charger cannot change it", Once: "a writer sends it",
		variants: []variant{{
			when:  isKind[ballastv1.Charge],
			cause: "hold {hold} is reserved for a transfer or a payout, so it takes no charge", remedy: "Capture it with the role writer",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_HOLD_MISMATCH: {
		Cause: "hold {hold} was not made by account {account}", Remedy: "Charge the account that the hold has named",
	},
	ballastv1.ResultCode_RESULT_CODE_HOLD_IN_PARTS: {
		Cause: "hold {hold} was made for several captures, so it takes no charge", Remedy: "Capture it instead",
	},
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_HOLD: {
		Fault: Missing, Cause: "there is no hold {hold}, or it ended long ago", Once: "it exists",
		Remedy: "If it has ended, [get_statement] shows whether it was charged",
	},
	ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS: {Fault: Exists, Cause: "there is a hold {id} already"},
	ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED: {
		Cause:      "hold {hold} has ended: it was captured",
		StaffCause: "The hold was captured in the meantime. You can refund the charge instead.",
	},
	ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED: {
		Cause: "hold {hold} has ended: it was voided", StaffCause: "The hold was released in the meantime.",
	},
	ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED: {
		Cause: "hold {hold} has ended: it was left to expire", StaffCause: "The hold has expired, so its money is available again.",
		variants: []variant{
			{when: sets("credit_account")}, // a charge has no payee
			{when: isKind[ballastv1.CaptureHold], remedy: chargeTheHold},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD: {
		Available: "held", Cause: "hold {hold} holds less: {amounts}{in_ledger}", Remedy: "Add [overrun] to capture more than was held",
	},
	ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS: {
		Cause:  "hold {hold} is paid from grants, which go to another account only with [spend_grants]",
		Remedy: "Add [spend_grants], or capture without [credit_account]. Next time, create the hold with [no_grants]",
	},
	ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT: {
		Cause:    "hold {hold} is paid from credit that is only for charges with its code",
		Remedy:   "Capture it without [code] and [credit_account]",
		variants: []variant{{when: isKind[ballastv1.Charge], remedy: "Charge it without [code]"}},
	},

	// Refunds and chargebacks.
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY: {
		// If an entry with this number appears later, it belongs to another operation.
		Fault: Missing, Cause: "there is no {subject}",
		variants: []variant{
			{
				when: sets("made_by"), cause: "that operation has made no {subject}, or the first call with this id did not name " +
					"that operation",
				remedy: "Look the operation up to get its number, and use a new id",
			},
			{
				when: sets("sequence"), cause: "there is no {subject}, or a restore has left that number in doubt",
				remedy: "After a restore, add [made_by] with the id of the operation that you mean, and use a new id",
			},
			paymentNotKept,
			{when: isKind[ballastv1.Refund], cause: "the history that is kept has no charge with the id {charge}", once: "the charge is booked"},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_ENTRY_EXPIRED: {
		Cause:    "{subject} has expired",
		Remedy:   "Check your own books, and then give a free grant, debit or transfer instead. " + creditIsASale,
		variants: []variant{paymentNotKept},
	},
	ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE: {
		Cause: "{subject} moved nothing that can be moved back", Remedy: "If the entry made a grant, use [revoke_grant]",
		variants: []variant{
			{
				when: isKind[ballastv1.Refund], remedy: "For a hold in parts, give the id of one capture. [get_statement] lists them",
				cause: "{charge} has booked nothing, or is a hold that may have several captures",
			},
			{
				when: sets("amount"), cause: "no part of {subject} can be reversed",
				remedy: "If the entry made a grant, use [revoke_grant]. A chargeback is reversed only as a whole",
			},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED: {
		Cause: "{subject} was reversed before", Remedy: "If a part of the entry is left, add [in_parts] to reverse that part",
		StaffCause: "This charge was refunded before, whole or in part. Check the customer's page first.",
		variants: []variant{
			{when: sets("in_parts"), remedy: giveMore},
			{when: isKind[ballastv1.Refund], cause: "nothing is left to refund of {charge}", remedy: giveMore},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_REFUND_TOO_LATE: {
		Cause: "{subject} is older than this token may refund", Once: "you have switched to a writer's token",
	},
	ballastv1.ResultCode_RESULT_CODE_PART_OF_GROUP: {
		Cause: "{charge} is the id of a group with several charges, and a refund would give back only the first",
		Remedy: "To refund only that charge, give an amount. To refund all, send a group with a refund for each charge, the last " +
			"operation first. The second operation has the id {second_in_group}",
	},
	ballastv1.ResultCode_RESULT_CODE_FORFEITS_CREDIT: {
		Cause: "a refund ends the whole grant, and the credit of grant {grant} is worth more than this refund",
		Remedy: "To take back only a part of the credit, give [amount] in place of [refund]. To return the whole value, leave out " +
			"[refund]. If the customer is to lose the difference, add [forfeit]",
		variants: []variant{{when: sets("forfeit"), remedy: earlierAnswer}},
	},
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY: {
		Available: "left", Cause: "{subject} has less left to refund: {amounts}{in_ledger}",
		StaffCause: "Less than that is left to refund. Check the customer's page first.",
		variants:   []variant{{when: isKind[ballastv1.Reverse], remedy: "A capture above its hold has the rest in a second entry"}},
	},
	ballastv1.ResultCode_RESULT_CODE_NOT_A_PAYMENT: {
		Cause: "{subject} is not a credit, a paid grant or a top-up", Remedy: "To find the payment: [get_statement]",
		variants: []variant{{
			when: isKind[ballastv1.RevokeGrant], cause: "grant {grant} is free, or another account has paid for it", remedy: "Ask for no refund",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT: {
		Cause:  "{subject} has less than that left, after its chargebacks, reversals and revocations",
		Remedy: "If something is left, leave out [amount] to charge back all of that",
		variants: []variant{{
			when: isKind[ballastv1.RevokeGrant], cause: "less than that is left of the price of grant {grant}",
			remedy: "Refund a smaller amount. To see how much was returned: [get_statement]",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_CURRENCY_MISMATCH: {
		Cause: "the amount is not in the currency of the payment, or the ledger's scale cannot hold it exactly", Remedy: "Check [currency]",
		variants: []variant{
			{
				when: isKind[ballastv1.SetTopUpPolicy], remedy: "Give [currency] with [price]",
				cause: "the price needs a currency, or has more decimals than the currency or the ledger allows",
			},
			{when: lacksCurrency, cause: "the price needs a currency{plan_currency}", remedy: "Give [currency] with [price]"},
			{when: isKind[ballastv1.SetAllowance], cause: "the price is in a fifth currency for one period, or does not fit the ledger's scale"},
		},
	},

	// Grants and allowances.
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT: {
		Fault: Missing, Cause: "there is no grant {grant}, or it ended long ago", Remedy: seeGrants, Once: "it exists",
		variants: []variant{{
			when:  isKind[ballastv1.Chargeback],
			cause: "the grant of {subject} ended so long ago that it is forgotten, so Ballast does not know how much of it expired",
			remedy: "To charge it back as if it was all spent, give its entry, the amount and a new id: [chargeback]. To find the entry " +
				"and the expired amount: [get_statement]",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_GRANT_EXISTS: {Fault: Exists, Cause: "there is a grant {id} already"},
	ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED: {
		Cause: "grant {grant} has ended: [get_grant] shows how", Remedy: seeGrants,
		variants: []variant{
			{when: isKind[ballastv1.CreateGrant], cause: "the end of a new grant must be in the future"},
			{
				when: sets("period_ends_at"), cause: "the period of this opening balance has ended, or lies after the plan's last period",
				remedy: "Read the plan from the other system again, and give [left] and [period_ends_at] of its present period",
			},
			{
				when: isKind[ballastv1.SetAllowance], remedy: "Give a larger [times], or begin a new schedule with [from]",
				cause: "the allowance would grant nothing: its {times} periods are over, counted from the first of its schedule",
			},
		},
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS: {
		Cause: fmt.Sprintf("account {account} has %d or more grants with money in them", limits.OpenGrants),
		Once:  "one of them is spent, has expired or is revoked",
	},
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT: {
		Available: "left", Cause: "grant {grant} has less left: {amounts}{in_ledger}", Once: "a hold or a refund has given enough back",
		Remedy: "If the customer took back a payment for credit that is spent, use [chargeback]",
	},
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_DEBT: {
		Available: "owed", Cause: "account {account} owes {available}, and only debt can be written off{in_ledger}",
		StaffCause: "The customer does not owe that much.",
		variants:   []variant{{when: namesMost, remedy: "Write off a smaller amount, or all of the debt"}},
	},
	ballastv1.ResultCode_RESULT_CODE_PRICE_NEEDED: {
		Cause:  "the allowance has a price, so a change of the present period needs a price too",
		Remedy: "Add [price] with what the whole period costs",
		variants: []variant{{
			when: isKind[ballastv1.LeaseTopUp], cause: "top-up {top_up} has a price, which its card must be charged instead of the amount",
			remedy: "If your worker charges the price, add [priced]",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES: {
		Cause: fmt.Sprintf("account {account} has %d other allowances", limits.Allowances),
		Once:  "one of them is off and its period is over",
	},

	// Top-ups.
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP: {
		Fault: Missing, Cause: "no top-up {top_up} is remembered",
		variants: []variant{{
			when: isKind[ballastv1.SetTopUpPolicy], cause: "account {account} has no top-up policy to resume",
			remedy: "Set one with [threshold] and what to charge",
		}},
	},
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED:  {Cause: "top-up {top_up} has ended: [get_top_up] shows how"},
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED: {Cause: "top-up {top_up} is leased by somebody else", Once: "the lease has ended"},
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_TOO_SMALL: {
		Available: "least amount",
		Cause: "top-ups of {asked} would charge the card of account {account} more than three times in a row to reach the threshold, " +
			"which takes at least {available} each",
		Remedy: "Top up by more, lower [threshold], or state a limit with [count_cap] or [sum_cap]",
	},
	ballastv1.ResultCode_RESULT_CODE_FINAL_DECLINE: {
		Cause:  "the top-ups of account {account} are not paused, but its card has had a final decline, which resuming does not end",
		Remedy: "Ask the customer for another card. If her bank has cleared this one, make a new operation with [retry_card]",
	},
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_OPEN: {
		Cause: "account {account} has an open top-up: a card may have been charged", Once: "it is settled",
	},
}

func overrunsHold(op *ballastv1.Operation, _ *ballastv1.Result) bool {
	return op.GetCaptureHold().GetOverrun()
}

func overrunsToPayee(op *ballastv1.Operation, r *ballastv1.Result) bool {
	return sets("overrun")(op, r) && sets("credit_account")(op, r)
}

func lacksCurrency(op *ballastv1.Operation, _ *ballastv1.Result) bool {
	return HasPriceWithoutCurrency(op)
}

// HasPriceWithoutCurrency reports whether an operation has a price above 0, and names no currency.
func HasPriceWithoutCurrency(op *ballastv1.Operation) bool {
	m, price := FieldOf(op, "price")
	_, currency := FieldOf(op, "currency")
	return price != nil && m.Get(price).Int() > 0 && m.Get(currency).String() == ""
}

func isFirstCharge(op *ballastv1.Operation, _ *ballastv1.Result) bool {
	return op.GetCharge() != nil && !op.GetLinked() && IsFirstAttempt(op)
}

// isNewWork reports whether a suspension may be the reason. A result does not say whether it is.
func isNewWork(op *ballastv1.Operation, r *ballastv1.Result) bool {
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_Debit:
		return !kind.Debit.GetOverrun() && !kind.Debit.GetOpeningBalance()
	case *ballastv1.Operation_BoundedChange:
		return kind.BoundedChange.GetAmount() < 0
	case *ballastv1.Operation_Transfer:
		return r.GetAccount() != kind.Transfer.GetCreditAccount()
	case *ballastv1.Operation_TransferUpTo:
		return r.GetAccount() != kind.TransferUpTo.GetCreditAccount()
	case *ballastv1.Operation_Hold, *ballastv1.Operation_SettleTopUp:
		return true
	}
	return false
}

func byTotalCap(_ *ballastv1.Operation, r *ballastv1.Result) bool {
	return r.GetCap().GetPeriod() == limits.Total
}

func addsToTotal(op *ballastv1.Operation, _ *ballastv1.Result) bool {
	return op.GetAddExtra().GetPeriod() == limits.Total
}

func byStandby(_ *ballastv1.Operation, r *ballastv1.Result) bool {
	return limits.StandbyLedger(r.GetAccount()) != ""
}

func wasByStandby(op *ballastv1.Operation, r *ballastv1.Result) bool {
	return byStandby(op, r) && r.GetReplayed()
}

func isLateCopy(op *ballastv1.Operation, r *ballastv1.Result) bool {
	return byStandby(op, r) && op.GetReference() == limits.StandbyReference
}
