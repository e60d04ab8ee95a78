package e2e

// who has the narrow callers that may submit an operation.
type who int

const (
	writersOnly who = 0
	chargers    who = 1
	staff       who = 2
)

// scopeCase is an operation in the words of each door that has it. Words in capitals stand for what
// scopes.prepare has made.
type scopeCase struct {
	may                        who
	kind, route, fields, redis string
}

var scopeCases = []scopeCase{
	{chargers, "debit", "debits", `"account":"ann","amount":"1"`, "BALLAST.DEBIT ann 1 KEY"},
	{chargers, "debit", "debits", `"account":"ann","amount":"1","overrun":true`, "DECRBY ann?id=KEY 1"},
	{chargers, "transfer_up_to", "partial-debits", `"debit_account":"ann","amount":"1"`, "INCREX ann?id=KEY BYINT -1 LBOUND 0 SATURATE"},
	{chargers, "bounded_change", "bounded-changes", `"account":"ann","amount":"-1","bound":"5"`, "INCREX ann?id=KEY BYINT -1 LBOUND 5"},
	{chargers, "charge", "charges", `"account":"ann","amount":"1"`, ""},
	{chargers, "charge", "charges", `"account":"ann","amount":"1","hold":"JOB"`, ""},
	{chargers, "hold", "holds", `"account":"ann","amount":"1","timeout":"1h"`, "BALLAST.HOLD ann 1 KEY"},
	{chargers, "extend_hold", "holds/{hold}/extend", `"hold":"held","timeout":"1h"`, ""},
	{chargers, "capture_hold", "holds/{hold}/capture", `"hold":"held","amount":"1"`, "BALLAST.CAPTURE held 1 KEY"},
	{chargers | staff, "void_hold", "holds/{hold}/void", `"hold":"FRESH"`, "BALLAST.VOID FRESH KEY"},
	{chargers, "refund", "refunds", `"charge":"charged","amount":"1"`, "BALLAST.REFUND charged 1 KEY"},
	{chargers | staff, "reverse", "reversals", `"sequence":CHARGED,"amount":"1","in_parts":true`, ""},

	// Money that goes to another customer, or comes back from one.
	{writersOnly, "transfer", "transfers", `"debit_account":"ann","credit_account":"bob","amount":"1"`, "BALLAST.TRANSFER ann bob 1 KEY"},
	{writersOnly, "transfer_up_to", "partial-debits", `"debit_account":"ann","credit_account":"bob","amount":"1"`, ""},
	{writersOnly, "capture_hold", "holds/{hold}/capture", `"hold":"held","amount":"1","credit_account":"bob"`, ""},
	{writersOnly, "refund", "refunds", `"charge":"moved","amount":"1"`, "BALLAST.REFUND moved 1 KEY"},
	{writersOnly, "refund", "refunds", `"charge":"sold","amount":"1"`, "BALLAST.REFUND sold 1 KEY"},
	{staff, "reverse", "reversals", `"sequence":MOVED,"amount":"1","in_parts":true`, ""},
	{staff, "reverse", "reversals", `"sequence":SOLD,"amount":"1","in_parts":true`, ""},

	// Money that is made or paid out.
	{writersOnly, "credit", "credits", `"account":"ann","amount":"1"`, "BALLAST.CREDIT ann 1 KEY"},
	{writersOnly, "credit", "credits", `"account":"bob","amount":"1000000000"`, "DECRBY bob?id=KEY -1000000000"},
	{writersOnly, "bounded_change", "bounded-changes", `"account":"bob","amount":"1","bound":"9999"`, "INCREX bob?id=KEY UBOUND 9999"},
	{writersOnly, "payout", "payouts", `"account":"ann","amount":"1"`, ""},
	{writersOnly, "chargeback", "chargebacks", `"payment":"funded","amount":"1"`, ""},
	{writersOnly, "reverse", "reversals", `"sequence":FUNDED,"amount":"1"`, ""},
	{writersOnly, "reverse", "reversals", `"sequence":PAID`, ""},
	{writersOnly, "reverse", "reversals", `"sequence":DISPUTED`, ""},
	{staff, "create_grant", "grants", `"account":"bob","amount":"1","free":true`, ""},
	{staff, "write_off", "write-offs", `"account":"dan","amount":"1"`, ""},
	{writersOnly, "reverse", "reversals", `"sequence":FORGIVEN,"amount":"1"`, ""},
	{writersOnly, "create_grant", "grants", `"account":"bob","amount":"1"`, ""},
	{writersOnly, "extend_grant", "grants/{grant}/extend", `"grant":"granted","expires_in":"1h"`, ""},
	{writersOnly, "revoke_grant", "grants/{grant}/revoke", `"grant":"granted"`, ""},
	{writersOnly, "lease_top_up", "", `"top_up":"TOP-UP","timeout":"1h"`, ""},
	{writersOnly, "settle_top_up", "top-ups/{top_up}/settle", `"top_up":"TOP-UP","outcome":"succeeded"`, ""},

	// Opening balances, which pass all caps.
	{writersOnly, "debit", "debits", `"account":"ann","amount":"1","opening_balance":true`, ""},
	{writersOnly, "create_grant", "grants", `"account":"ann","amount":"1","free":true,"expires_in":"1h","opening_balance":true`, ""},
	{writersOnly, "refund", "refunds", `"charge":"lowered","amount":"1"`, "BALLAST.REFUND lowered 1 KEY"},
	{writersOnly, "reverse", "reversals", `"sequence":LOWERED,"amount":"1","in_parts":true`, ""},

	// Rules.
	{writersOnly, "create_ledger", "ledgers", `"name":"chf","asset":"CHF","scale":2`, ""},
	{writersOnly, "set_ledger_limits", "ledgers/{ledger}/limits", `"ledger":"units","no_debt_limit":true`, ""},
	{writersOnly, "create_account", "accounts", `"account":"eve","ledger":"units"`, ""},
	{writersOnly, "close_account", "accounts/{account}/close", `"account":"bob"`, ""},
	{writersOnly, "set_limits", "accounts/{account}/limits", `"account":"ann","floor":"-9"`, ""},
	{staff, "set_frozen", "accounts/{account}/frozen", `"account":"bob","frozen":false`, ""},
	{writersOnly, "set_frozen", "accounts/{account}/frozen", `"account":"bob","frozen":true,"credits_too":true`, ""},
	{writersOnly, "set_frozen", "", `"account":"@units/standby","frozen":false`, ""},
	{writersOnly, "set_velocity", "accounts/{account}/caps", `"account":"ann","caps":[]`, ""},
	{writersOnly, "add_extra", "accounts/{account}/caps/extra", `"account":"ann","period":"day","amount":"1"`, ""},
	{writersOnly, "set_low_balance", "accounts/{account}/low-balance", `"account":"ann","threshold":"1"`, ""},
	{writersOnly, "set_labels", "accounts/{account}/labels", `"account":"ann","labels":{"plan":"pro"}`, ""},
	{writersOnly, "set_allowance", "accounts/{account}/allowance", `"account":"ann","amount":"1","every":"month"`, ""},
	{writersOnly, "set_top_up_policy", "accounts/{account}/top-up-policy", `"account":"ann","off":true`, ""},
}
