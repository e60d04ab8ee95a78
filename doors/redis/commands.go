package redis

import "time"

// planner parses a command about balances and plans it, but does not execute it.
type planner func(c *session, args []string) (step, error)

// command describes a command that this door supports.
type command struct {
	minArgs, maxArgs int // maxArgs below 0: no limit
	usage            string
	plan             planner
	do               func(c *session, args []string) reply // if there is no plan
	beforeAuth       bool                                  // allowed before AUTH
	inMulti          bool                                  // allowed between MULTI and EXEC
}

var commands = map[string]command{
	"HELLO": {0, 7, "[2|3 [AUTH user token] [SETNAME name]]", nil, hello, true, false},
	"AUTH":  {1, 2, "[user] token", nil, auth, true, false},
	"QUIT":  {0, 0, "nothing", nil, quit, true, true},
	"RESET": {0, 0, "nothing", nil, reset, true, true},

	"CLIENT":       {1, -1, "a subcommand", nil, clientCommand, false, false},
	"INFO":         {0, -1, "sections", nil, info, false, false},
	"ROLE":         {0, 0, "nothing", nil, role, false, false},
	"PING":         {0, 1, "[message]", nil, ping, false, false},
	"ECHO":         {1, 1, "message", nil, echo, false, false},
	"SELECT":       {1, 1, "0", nil, selectDatabase, false, false},
	"TIME":         {0, 0, "nothing", nil, timeCommand, false, false},
	"READONLY":     {0, 0, "nothing", nil, replyOK, false, false},
	"READWRITE":    {0, 0, "nothing", nil, replyOK, false, false},
	"COMMAND":      {0, -1, "a subcommand", nil, commandInfo, false, false},
	"SENTINEL":     {1, -1, "get-master-addr-by-name name", nil, sentinel, false, false},
	"SUBSCRIBE":    {1, -1, "channel ...", nil, subscribe("subscribe"), false, false},
	"PSUBSCRIBE":   {1, -1, "pattern ...", nil, subscribe("psubscribe"), false, false},
	"UNSUBSCRIBE":  {0, -1, "[channel ...]", nil, unsubscribe("unsubscribe"), false, false},
	"PUNSUBSCRIBE": {0, -1, "[pattern ...]", nil, unsubscribe("punsubscribe"), false, false},
	"CONFIG GET":   {1, -1, "names", nil, configGet, false, false},

	"GET":     {1, 1, "key", readOne(balance), nil, false, true},
	"MGET":    {1, -1, "key ...", readMany, nil, false, true},
	"HGET":    {2, 2, "key field", readOne(balance), nil, false, true},
	"HMGET":   {2, -1, "key field ...", readFields, nil, false, true},
	"HEXISTS": {2, 2, "key field", readOne(exists), nil, false, true},
	"EXISTS":  {1, -1, "key ...", countKeys, nil, false, true},
	"TTL":     {1, 1, "key", lifetime(time.Second), nil, false, true},
	"PTTL":    {1, 1, "key", lifetime(time.Millisecond), nil, false, true},
	"TYPE":    {1, 1, "key", readKey(typeOf), nil, false, true},

	"EXPIRE":  {2, 3, "key seconds [NX|XX|GT|LT]", expire, nil, false, true},
	"PEXPIRE": {2, 3, "key milliseconds [NX|XX|GT|LT]", expire, nil, false, true},

	"INCR":         {1, 1, "key", addOne(1), nil, false, true},
	"DECR":         {1, 1, "key", addOne(-1), nil, false, true},
	"INCRBY":       {2, 2, "key units", addUnits(1), nil, false, true},
	"DECRBY":       {2, 2, "key units", addUnits(-1), nil, false, true},
	"HINCRBY":      {3, 3, "key field units", addUnits(1), nil, false, true},
	"INCRBYFLOAT":  {2, 2, "key decimal", addDecimals, nil, false, true},
	"HINCRBYFLOAT": {3, 3, "key field decimal", addDecimals, nil, false, true},
	"INCREX": {
		1, -1, "key [BYINT units|BYFLOAT decimal] [LBOUND bound] [UBOUND bound] [SATURATE]", addBounded, nil, false, true,
	},
	"SET":    {2, -1, "key units NX", openAccount, nil, false, true},
	"SETNX":  {2, 2, "key units", openNew, nil, false, true},
	"HSETNX": {3, 3, "key field units", openNew, nil, false, true},

	"BALLAST.CREDIT": {3, -1, "key units id [ATTEMPT n]", withID(argumentForm{names: 1, amount: true}, credit), nil, false, true},
	"BALLAST.DEBIT":  {3, -1, "key units id [ATTEMPT n]", withID(argumentForm{names: 1, amount: true}, debit), nil, false, true},
	"BALLAST.TRANSFER": {
		4, -1, "from to units id [ATTEMPT n]", withID(argumentForm{names: 2, amount: true}, transfer), nil, false, true,
	},
	"BALLAST.HOLD": {3, -1, "key units id [EX seconds] [ATTEMPT n]", withID(argumentForm{names: 1, amount: true}, hold), nil, false, true},
	"BALLAST.CAPTURE": {
		3, -1, "hold units|ALL id [ATTEMPT n]", withID(argumentForm{names: 1, holds: true, amount: true}, capture), nil, false, true,
	},
	"BALLAST.REFUND": {
		3, -1, "charge units|ALL id [ATTEMPT n]", withID(argumentForm{names: 1, holds: true, amount: true}, refund), nil, false, true,
	},
	"BALLAST.CHARGE":  {3, -1, "key units id [HOLD] [ATTEMPT n]", charge, nil, false, true},
	"BALLAST.VOID":    {2, -1, "hold id [ATTEMPT n]", withID(argumentForm{names: 1, holds: true}, void), nil, false, true},
	"BALLAST.OUTCOME": {1, 1, "id", nil, outcome, false, false},
	"BALLAST.TURN":    {1, 1, "ledger", nil, moveTurn, false, false},

	"MULTI":   {0, 0, "nothing", nil, multi, false, true},
	"EXEC":    {0, 0, "nothing", nil, exec, false, true},
	"DISCARD": {0, 0, "nothing", nil, discard, false, true},
	"WATCH":   {1, -1, "key ...", nil, watch, false, true},
	"UNWATCH": {0, 0, "nothing", nil, unwatch, false, false},

	"EVAL":          {2, -1, "script numkeys key ... argument ...", eval, nil, false, true},
	"EVALSHA":       {2, -1, "sha1 numkeys key ... argument ...", evalHash, nil, false, true},
	"SCRIPT LOAD":   {1, 1, "script", nil, loadScript, false, false},
	"SCRIPT EXISTS": {1, -1, "sha1 ...", nil, knownScripts, false, false},
}
