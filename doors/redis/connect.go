package redis

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callfailures"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// reportedVersion is the Redis version whose commands clients may expect.
const reportedVersion = "7.2.0"

// hello negotiates the version of the protocol: HELLO [2|3 [AUTH user token] [SETNAME name]].
func hello(c *session, args []string) reply {
	resp3, name := c.resp3, c.name
	if len(args) > 0 {
		if args[0] != "2" && args[0] != "3" {
			return failure("NOPROTO unsupported protocol version")
		}
		resp3 = args[0] == "3"
		for rest := args[1:]; len(rest) > 0; {
			switch option := strings.ToUpper(rest[0]); {
			case option == "AUTH" && len(rest) > 2:
				if r := auth(c, rest[1:3]); r.kind == errorReply {
					return r
				}
				rest = rest[3:]
			case option == "SETNAME" && len(rest) > 1:
				name, rest = rest[1], rest[2:]
			default:
				return failure("ERR Syntax error in HELLO option '%.40s'", rest[0])
			}
		}
	}
	if c.caller == nil {
		return failure("NOAUTH HELLO needs a token: HELLO 3 AUTH default TOKEN. ballast token create makes one.")
	}
	c.resp3, c.name = resp3, name
	version := int64(2)
	if resp3 {
		version = 3
	}
	return pairs(
		text("server"), text("redis"), text("version"), text(reportedVersion), text("proto"), number(version), text("id"), number(c.id),
		text("mode"), text("standalone"), text("role"), text("master"), text("modules"), list(),
	)
}

// auth takes a token as the password. Without TLS there are no tokens. As in Redis without a
// password, every caller may then do anything.
func auth(c *session, args []string) reply {
	check := c.server.config.Check
	if check == nil {
		return okay
	}
	ctx := c.callContext()
	token := args[len(args)-1]
	if err := check(ctx, token); err != nil {
		c.failed(callfailures.TokenRefused, token)
		return failure("WRONGPASS %v", err)
	}
	if err := c.setCaller(token); err != nil {
		return explain(err)
	}
	return okay
}

func clientCommand(c *session, args []string) reply {
	switch sub := strings.ToUpper(args[0]); {
	case sub == "SETNAME" && len(args) == 2:
		c.name = args[1]
		return okay
	case sub == "GETNAME" && c.name == "":
		return reply{kind: nullReply}
	case sub == "GETNAME":
		return text(c.name)
	case sub == "ID":
		return number(c.id)
	case sub == "SETINFO", sub == "NO-EVICT", sub == "NO-TOUCH":
		return okay
	case sub == "INFO":
		return text(fmt.Sprintf("id=%d addr=%s name=%s db=0", c.id, c.conn.RemoteAddr(), c.name))
	}
	return failure("ERR CLIENT %.40s is not supported", args[0])
}

func info(c *session, _ []string) reply {
	loading := 0
	if !c.server.config.Ready() {
		loading = 1 // some clients wait if they see this
	}
	return text(strings.Join([]string{
		"# Server", "redis_version:" + reportedVersion, "server_name:ballast", "redis_mode:standalone", "",
		"# Clients", "", "# Persistence", "loading:" + strconv.Itoa(loading), "",
		"# Replication", "role:master", "connected_slaves:0", "", "# Cluster", "cluster_enabled:0", "",
	}, "\r\n"))
}

func role(*session, []string) reply { return list(text("master"), number(0), list()) }

func ping(c *session, args []string) reply {
	switch {
	case c.subscribed.Load() && !c.resp3:
		return list(text("pong"), text(strings.Join(args, "")))
	case len(args) == 0:
		return status("PONG")
	}
	return text(args[0])
}

func replyOK(*session, []string) reply { return okay }

func echo(_ *session, args []string) reply { return text(args[0]) }

func selectDatabase(_ *session, args []string) reply {
	if args[0] != "0" {
		return failure("ERR There is one database, 0. Use key prefixes instead of other databases.")
	}
	return okay
}

func quit(c *session, _ []string) reply {
	c.closing = true
	return okay
}

// reset returns the connection to its initial state, because a pool may give it to another part of
// a program.
func reset(c *session, _ []string) reply {
	c.queue, c.watched, c.resp3, c.name = nil, nil, false, ""
	c.subscriber = subscriber{}
	c.subscribed.Store(false)
	if c.server.config.Check != nil && c.caller != nil {
		c.server.callers.Leave(c.caller)
		c.caller, c.opened, c.reader.limit = nil, time.Now(), maxBytesBeforeAuth
		c.token = ""
	}
	return status("RESET")
}

func timeCommand(c *session, _ []string) reply {
	now := c.server.config.Now()
	return list(text(strconv.FormatInt(now.Unix(), 10)), text(strconv.Itoa(now.Nanosecond()/1000)))
}

// configGet answers CONFIG GET for values that some clients read when they connect.
func configGet(_ *session, args []string) reply {
	known := map[string]string{"timeout": "0", "databases": "1", "replica-read-only": "yes", "slave-read-only": "yes"}
	all := pairs()
	for _, name := range args {
		if value, ok := known[strings.ToLower(name)]; ok {
			all.parts = append(all.parts, text(strings.ToLower(name)), text(value))
		}
	}
	return all
}

// commandInfo answers COMMAND, which interactive clients use for hints.
func commandInfo(_ *session, args []string) reply {
	switch {
	case len(args) > 0 && strings.EqualFold(args[0], "DOCS"):
		return pairs()
	case len(args) > 0 && strings.EqualFold(args[0], "COUNT"):
		return number(0) // as many as COMMAND lists
	}
	return list()
}

// outcome returns the outcome of a change.
func outcome(c *session, args []string) reply {
	ctx := c.callContext()
	answer, err := c.caller.Client.Operation(ctx, args[0])
	switch {
	case err != nil:
		return explain(err)
	case !answer.GetKnown():
		return reply{kind: nullReply}
	}
	if refused := client.AsRefusal(&ballastv1.Operation{Id: args[0]}, answer.GetResult()); refused != nil {
		return text(client.DescribeRefusal(answer.GetResult()))
	}
	return text("applied")
}
