package redis

import (
	"cmp"
	"strings"
)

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
