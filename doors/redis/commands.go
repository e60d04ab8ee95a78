package redis

import (
	"cmp"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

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

func credit(names []string, units int64, _ terms) *ballastv1.Operation {
	return client.NewCredit(names[0], units)
}

func debit(names []string, units int64, _ terms) *ballastv1.Operation {
	return client.NewDebit(names[0], units)
}

func transfer(names []string, units int64, _ terms) *ballastv1.Operation {
	return client.NewTransfer(names[0], names[1], units)
}

func hold(names []string, units int64, t terms) *ballastv1.Operation {
	return client.NewHold(names[0], units, client.HoldTerms{Timeout: t.timeout})
}

func refund(names []string, units int64, _ terms) *ballastv1.Operation {
	if units == 0 { // ALL
		return client.NewRefund(names[0])
	}
	return client.NewRefundPart(names[0], units)
}

func capture(names []string, units int64, _ terms) *ballastv1.Operation {
	return client.NewCaptureHold(names[0], client.Capture{Amount: units})
}

func void(names []string, _ int64, _ terms) *ballastv1.Operation {
	return client.NewVoidHold(names[0])
}

func replyOK(*session, []string) reply { return okay }

// alternatives suggests a replacement for unsupported commands that programs are known to send.
var alternatives = func() map[string]string {
	all := map[string]string{
		"GETSET": "Use INCRBY with an id.", "SETEX": "Use INCRBY with an id: accounts do not expire.",
		"PSETEX":  "Use INCRBY with an id: accounts do not expire.",
		"HGETALL": "Use HGET of one field.", "DBSIZE": "Use ballast status.",
		"CLUSTER": "This instance has cluster support disabled: every member takes every command.",
		"CONFIG":  "Use ballast settings, or the member's configuration file.",
		"SCRIPT":  "Declare scripts in redis_scripts: docs/guides/redis-scripts.md.",
		"SAVE":    "Use ballast backup.", "BGSAVE": "Use ballast backup.", "SHUTDOWN": "Stop the service ballastd.",
		"FAILOVER": "Use ballast leader transfer.",
	}
	for text, names := range map[string]string{
		"Use SET key units NX for each account.":                "MSET MSETNX",
		"Use HINCRBY with an id, or HSETNX to open an account.": "HSET HMSET",
		"Use GET.": "GETDEL GETEX GETRANGE SUBSTR STRLEN",
		"Accounts cannot be deleted. To close an empty account, use ballast " +
			"account close.": "DEL UNLINK HDEL FLUSHDB FLUSHALL RENAME RENAMENX",
		"Accounts have no end.": "EXPIREAT PEXPIREAT PERSIST EXPIRETIME " +
			"PEXPIRETIME HEXPIRE",
		"Use ballast account list, or ballast export accounts.":                   "KEYS SCAN HSCAN RANDOMKEY HKEYS HVALS HLEN",
		"Use the feed: docs/guides/feed.md.":                                      "MONITOR SSUBSCRIBE PUBLISH",
		"Every change is on the disks of a majority before it is answered.":       "WAIT WAITAOF",
		"Use BALLAST.DEBIT, or declare what a script does: docs/guides/redis.md.": "FCALL FCALL_RO FUNCTION EVAL_RO EVALSHA_RO",
		"Members replicate automatically. To add a member, use ballast " +
			"members add.": "REPLICAOF SLAVEOF PSYNC SYNC REPLCONF",
		"Use BALLAST.TRANSFER to move money, and ballast import to bring it from elsewhere.": "COPY MOVE MIGRATE DUMP RESTORE",
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = text
		}
	}
	return all
}()

// unknownCommand starts with the words by which clients recognise a missing command.
func unknownCommand(name string) reply {
	word, _, _ := strings.Cut(name, " ")
	return failure("ERR unknown command '%.60s'. Nothing was done. %s", name,
		cmp.Or(alternatives[word], "Only balances are kept here: keep other data in Redis. docs/guides/redis.md lists the commands."))
}
