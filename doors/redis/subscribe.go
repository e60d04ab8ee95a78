package redis

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
)

// Some clients, such as Jedis, ask for the master once, and then move only if Sentinel publishes
// +switch-master. After each round of polling, the server wakes the subscribed connections. Each
// compares the members with what its client was told, and sends the news itself. So a connection is
// only ever written by its own goroutine.

// Limits of subscriptions.
const (
	maxSubscriptions = 64
	maxMasterNames   = 16
	maxNameBytes     = 256
)

// subscriber is what a connection has subscribed to, and what its client was told.
type subscriber struct {
	channels, patterns []string
	// names are the masters that the client has asked for.
	names masterNames
	// master is the last one that it was given; the zero value if none.
	master member
	// down has the members whose failure needs no further message.
	down map[string]bool
}

func (s *subscriber) count() int { return len(s.channels) + len(s.patterns) }

// masterNames has the names by which clients have most recently asked for the master.
type masterNames struct {
	mu    sync.Mutex
	names []string
}

func (m *masterNames) add(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(name) <= maxNameBytes {
		m.names = append(slices.DeleteFunc(m.names, func(n string) bool { return n == name }), name)
		m.names = m.names[max(len(m.names)-maxMasterNames, 0):]
	}
}

func (m *masterNames) all() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.names)
}

// remember notes that the client was given a master under a name.
func (c *session) remember(name string, master member) {
	c.subscriber.master = master
	c.subscriber.names.add(name)
	c.server.masterNames.add(name)
}

// isSentinelChannel reports whether a channel or a pattern may name one of Sentinel's events.
// node-redis subscribes to switch-master, without the plus.
func isSentinelChannel(name string) bool {
	return name == "switch-master" || name != "" && strings.Contains("+-[*", name[:1])
}

// subscriptions returns the list that a command such as "psubscribe" changes.
func (c *session) subscriptions(command string) *[]string {
	if command[0] == 'p' {
		return &c.subscriber.patterns
	}
	return &c.subscriber.channels
}

func push(parts ...reply) reply { return reply{kind: pushReply, parts: parts} }

// subscribe answers SUBSCRIBE and PSUBSCRIBE.
func subscribe(command string) func(*session, []string) reply {
	return func(c *session, names []string) reply {
		s, subscribed := &c.subscriber, c.subscriptions(command)
		switch {
		case slices.ContainsFunc(names, func(name string) bool { return !isSentinelChannel(name) || len(name) > maxNameBytes }):
			return failure("ERR There are no channels here. The feed has every change: docs/guides/feed.md")
		case s.count()+len(names) > maxSubscriptions:
			return failure("ERR A connection has at most %d subscriptions", maxSubscriptions)
		case s.count() == 0:
			members := c.members()
			if s.master.name == "" {
				s.master, _ = c.master(members)
			}
			s.down = map[string]bool{}
			for _, m := range members {
				s.down[m.name] = !m.up && m.name != s.master.name
			}
		}
		all := reply{kind: severalReplies}
		for _, name := range names {
			if !slices.Contains(*subscribed, name) {
				*subscribed = append(*subscribed, name)
			}
			all.parts = append(all.parts, push(text(command), text(name), number(int64(s.count()))))
		}
		c.subscribed.Store(true)
		return all
	}
}

// unsubscribe answers UNSUBSCRIBE and PUNSUBSCRIBE. Without names it ends all of their kind.
func unsubscribe(command string) func(*session, []string) reply {
	return func(c *session, names []string) reply {
		s, subscribed := &c.subscriber, c.subscriptions(command)
		if len(names) == 0 {
			names = slices.Clone(*subscribed)
		}
		if len(names) == 0 {
			return push(text(command), reply{kind: nullReply}, number(int64(s.count())))
		}
		all := reply{kind: severalReplies}
		for _, name := range names {
			*subscribed = slices.DeleteFunc(*subscribed, func(n string) bool { return n == name })
			all.parts = append(all.parts, push(text(command), text(name), number(int64(s.count()))))
		}
		c.subscribed.Store(s.count() > 0)
		return all
	}
}

// publishNews tells a subscribed client of members that went down, and of a new master. While there
// is no master, the news waits, but a member that is cut off reports itself as down.
func (c *session) publishNews() {
	s, members := &c.subscriber, c.members()
	master, known := c.master(members)
	if !known {
		if self := members[0]; c.server.isCutOff() && !s.down[self.name] {
			s.down[self.name] = true
			for _, name := range c.namesOfMaster() {
				c.publishDown(name, self)
			}
		}
		return
	}
	var left []member // members that clients should stop using
	for _, m := range members {
		if !m.up && !s.down[m.name] {
			left = append(left, m)
		}
		s.down[m.name] = !m.up
	}
	isOldMaster := func(m member) bool { return m.name == s.master.name }
	if s.master.name != "" && !isOldMaster(master) && !slices.ContainsFunc(left, isOldMaster) {
		left = append(left, s.master)
	}
	s.master = master
	for _, old := range left {
		for _, name := range c.namesOfMaster() {
			if s.down[old.name] {
				c.publishDown(name, old)
			}
			c.publish("+switch-master", fmt.Sprintf("%s %s %s %s %s", name, old.host, old.port, master.host, master.port))
		}
	}
}

// namesOfMaster returns the names under which the client expects news.
func (c *session) namesOfMaster() []string {
	names := c.subscriber.names.all()
	if len(names) == 0 { // the client may have asked on another connection
		names = c.server.masterNames.all()
	}
	if len(names) == 0 {
		names = []string{defaultMasterName}
	}
	return names
}

func (c *session) publishDown(name string, m member) {
	c.publish("+sdown", fmt.Sprintf("master %s %s %s", name, m.host, m.port))
}

// publish writes a message for each subscription that matches its channel.
func (c *session) publish(channel, message string) {
	if slices.Contains(c.subscriber.channels, channel) {
		c.write(push(text("message"), text(channel), text(message)))
	}
	for _, pattern := range c.subscriber.patterns {
		// Go, unlike Redis, wants a hyphen at the start of a class escaped.
		if matches, _ := path.Match(strings.ReplaceAll(pattern, "[-", `[\-`), channel); matches {
			c.write(push(text("pmessage"), text(pattern), text(channel), text(message)))
		}
	}
}
