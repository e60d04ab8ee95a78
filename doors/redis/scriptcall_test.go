package redis_test

import (
	"testing"
)

// Transfers, with answers that report both balances.
func TestScriptsOfTransfers(t *testing.T) {
	c := open(t, map[string]string{"redis_scripts": declared(t, declare(
		"pay",
		`do = 'transfer'; key = "'balance:' .. ARGV[1]"; to = "'user:' .. ARGV[2]"; to_field = "'quota'"; amount = 'ARGV[3]'; `+
			`id = "'pay:' .. ARGV[4]"; applied = '[before, balance, to_before, to_balance]'; `+
			`insufficient = "error('FUNDS ' .. ARGV[1] .. ' has ' .. balance)"; unknown = 'nil'; unknown_to = "status('NOBODY')"`,
	))}).connect()
	c.want("OK", "SET balance:a 100 NX")
	c.want("OK", "SET balance:b 50 NX")
	c.want("45", "BALLAST.HOLD balance:b 5 hold-1") // the payee's balance is what is available, too
	for range 2 {
		c.want("[100 70 45 75]", "EVAL pay 0 a b 30 1")
	}
	c.want("applied", "BALLAST.OUTCOME pay:1")
	c.want("[70 70 75 75]", "EVAL pay 0 a b 0 2")
	c.want("-FUNDS a has 70", "EVAL pay 0 a b 71 3")
	c.want("nil", "EVAL pay 0 none b 1 4")
	c.want("NOBODY", "EVAL pay 0 a none 1 5")
	c.want("-ERR The amount is", "EVAL pay 0 a b -1 6")
	c.want("-ERR This change has no id", "EVAL pay 0 a b 1")
	if got, err := c.conn.Do("EVAL", "pay", "0", "a", "b", "1", ""); err != nil || got[0] != '-' {
		t.Errorf("with an empty id: %s, %v", got, err)
	}
	for range 2 { // an argument may carry the id, wherever it stands in the key
		c.want("[70 69 75 76]", "EVAL pay 0 a b?id=p-7 1")
	}
	c.want("[69 76]", "MGET balance:a balance:b")
}

// A field from an argument, signed and constant amounts, and the amount 0.
func TestScriptsOfOtherAmounts(t *testing.T) {
	const refusals = "; insufficient = '[402, balance]'; unknown = '[404]'"
	c := open(t, map[string]string{"redis_scripts": declared(
		t,
		declare("adjust", "do = 'credit'; signed = true; key = 'KEYS[1]'; field = 'ARGV[1]'; amount = 'ARGV[2]'; "+
			"applied = '[before, balance, amount]'"+refusals),
		declare("one", "do = 'debit'; key = 'KEYS[1]'; amount = '1'; applied = 'before'"+refusals),
		declare("strict", `do = 'debit'; key = 'KEYS[1]'; amount = 'ARGV[1]'; applied = "['ok', integer(balance), balance]"; `+
			`zero = "'nothing'"; negative = '-7'`+refusals),
	)}).connect()
	c.want("[0 10 10]", "EVAL adjust 1 user:alice?id=1 quota 10")
	c.want("[10 2 -8]", "EVAL adjust 1 user:alice?id=2 quota -8")
	c.want("[402 2]", "EVAL adjust 1 user:alice?id=3 quota -3")
	c.want("[2 2 0]", "EVAL adjust 1 user:alice quota 0")
	c.want("-ERR No rule matches the field", "EVAL adjust 1 user:alice?id=4 name 1")
	c.want("2", "EVAL one 1 balance:alice?id=5")
	c.want("1", "EVAL one 1 balance:alice?id=6")
	c.want("[402 0]", "EVAL one 1 balance:alice?id=7")
	c.want("25.00", "INCRBYFLOAT cash:alice?id=8 25")
	c.want("[ok 5 5.01]", "EVAL strict 1 cash:alice?id=9 19.989999999999998")
	c.want("nothing", "EVAL strict 1 cash:alice 0")
	c.want("-7", "EVAL strict 1 cash:alice -1")

	c.want("OK", "MULTI") // answers that need no operation have their place in a transaction
	c.want("QUEUED", "EVAL strict 1 cash:alice -1")
	c.want("QUEUED", "EVAL strict 1 cash:nobody 1")
	c.want("QUEUED", "EVAL one 1 balance:alice?id=10")
	c.want("[-7 [404] 501]", "EXEC")
}
