package devcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/flock"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Config configures a development cluster.
type Config struct {
	// Dir holds all files of the cluster. It is made if it does not exist.
	Dir string
	// Program is the path of ballastd.
	Program string
	// Shape is the wanted shape. Fields that are 0 (NonVoters: negative) keep the value with which
	// the cluster was made, or else get the default.
	Shape Shape
	// FreePorts makes a new cluster choose free ports. Shape.Port must then be 0.
	FreePorts bool
	// Clock gives a new cluster a test clock that starts at this time. Zero: a new cluster follows
	// real time, and an existing one stays as it was made.
	Clock time.Time
	// Restart restarts members that die.
	Restart bool
	// ListenHost is where the members listen for callers; empty means loopback. They advertise
	// loopback in any case.
	ListenHost string
	// TLS makes the members require certificates or tokens in this run. See Cluster.Credentials.
	TLS bool
	// Tell gets messages about the members. It is called from several goroutines, one at a time.
	Tell func(text string)
}

// Defaults of a cluster's shape.
const (
	DefaultPort  = 7400
	DefaultNodes = 3
)

// formTimeout limits forming the cluster, from the members' first answers to a leader.
const formTimeout = time.Minute

// pollEvery is the pause between two questions to members that are forming their cluster.
const pollEvery = 50 * time.Millisecond

// Cluster is a running development cluster.
type Cluster struct {
	dir     string
	members []Member
	record  *record
	lock    flock.File
	watch   *supervisor
	client  *client.Client
	leader  string
	// reservation holds the base port if it was chosen by FreePorts.
	reservation net.Listener
	testTime    time.Time
	credentials *Credentials
}

// Start starts a cluster and waits until it has a leader. ctx limits only this wait. Start uses the
// data of an earlier run.
func Start(ctx context.Context, config Config) (*Cluster, error) {
	dir, err := filepath.Abs(config.Dir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{dir: dir}
	if c.lock, err = lockDir(dir); err != nil {
		return nil, err
	}
	if err := c.start(ctx, dir, config); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, dir string, config Config) (err error) {
	if c.record, err = loadRecord(dir, config.Shape.withDefaults(Shape{Port: DefaultPort, Nodes: DefaultNodes})); err != nil {
		return err
	}
	if len(c.record.Initialised) == 0 { // nothing is made yet
		c.record.Clock = config.Clock.UTC()
		if config.FreePorts {
			if c.record.Shape.Port, c.reservation, err = reservePorts(c.record.Shape); err != nil {
				return err
			}
		}
	}
	if err := c.record.agree(config.Shape.withDefaults(c.record.Shape), dir); err != nil {
		return err
	}
	if err := c.record.agreeOnClock(config.Clock, dir); err != nil {
		return err
	}
	if c.members, err = layOut(dir, c.record.Shape); err != nil {
		return err
	}
	if config.FreePorts {
		err = awaitPorts(ctx, c.members)
	} else {
		err = checkPorts(c.members)
	}
	if err != nil {
		return err
	}
	for i := range c.members {
		if err := c.prepare(&c.members[i]); err != nil {
			return err
		}
	}
	if err := c.record.save(); err != nil { // the members' data will have its id
		return err
	}
	options, err := c.configure(ctx, config)
	if err != nil {
		return err
	}
	c.watch = newSupervisor(config.Program, config.Restart, config.Tell)
	if err := c.watch.start(c.members); err != nil {
		return err
	}
	if c.client, err = client.New(c.Endpoints(), append(options, client.WithoutChargesDir())...); err != nil {
		return err
	}
	return c.form(ctx)
}

func (s Shape) withDefaults(other Shape) Shape {
	if s.Port == 0 {
		s.Port = other.Port
	}
	if s.Nodes == 0 {
		s.Nodes = other.Nodes
	}
	if s.NonVoters < 0 {
		s.NonVoters = other.NonVoters
	}
	return s
}

// lockDir prevents a second cluster from using the directory. The lock ends with the process.
func lockDir(dir string) (flock.File, error) {
	file, err := flock.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return flock.File{}, err
	}
	if err := file.TryLock(flock.Exclusive); err != nil {
		if errors.Is(err, flock.ErrHeld) {
			err = fmt.Errorf("a cluster is already running in %s; to start a second cluster, give another --dir and --port", dir)
		}
		return flock.File{}, errors.Join(err, file.Close())
	}
	return file, nil
}

// prepare makes a member's folder, and checks that a member that had data still has it.
func (c *Cluster) prepare(m *Member) error {
	if _, err := os.Stat(m.DataDir()); err != nil && c.record.initialised(m.Name) {
		return fmt.Errorf("%s has lost its data directory (%w). The member cannot start without its data, and is not replaced automatically. "+
			"To start again with an empty cluster, remove %s", m.Name, err, filepath.Dir(m.Dir))
	}
	return durable.Mkdir(m.Dir, 0o755)
}

// configure writes the members' configurations, and returns the options for an operator's client.
func (c *Cluster) configure(ctx context.Context, config Config) (options []client.Option, err error) {
	if config.TLS {
		if err := c.ensureCertificates(ctx); err != nil {
			return nil, err
		}
		files := c.credentials.Operator
		options = append(options, client.WithTLS(files.CA, files.Certificate, files.Key))
	}
	for _, m := range c.members {
		if err := m.writeConfig(config, c.record.ClusterID, c.peersOf(m)); err != nil {
			return nil, err
		}
	}
	return options, nil
}

// peersOf returns the member addresses of the voters and of m. All peers of the first member become
// voters, so a non-voter is missing there, and is added later.
func (c *Cluster) peersOf(m Member) (peers []string) {
	for _, peer := range c.members {
		if peer.Voter || peer.Name == m.Name {
			peers = append(peers, peer.MemberAddress)
		}
	}
	return peers
}

func (m *Member) writeConfig(config Config, cluster uuid.UUID, peers []string) error {
	withoutTLS := ""
	if config.ListenHost != "" && !config.TLS {
		withoutTLS = "anywhere"
	}
	var text bytes.Buffer
	text.WriteString("# Written by ballast dev at every start.\n")
	err := toml.NewEncoder(&text).Encode(struct {
		DataDir         string `toml:"data_dir"`
		ClientAddress   string `toml:"client_address"`
		MemberAddress   string `toml:"member_address"`
		OperatorAddress string `toml:"operator_address"`
		HTTPAddress     string `toml:"http_address"`
		RedisAddress    string `toml:"redis_address"`
		ClusterID       string `toml:"cluster_id"`
		Name            string `toml:"name"`
		Peers           string `toml:"peers"`
		Permit          string `toml:"permit"`
		LogFormat       string `toml:"log_format"`
		ClockStepLimit  string `toml:"clock_step_limit"` // a laptop may sleep for any time
		Revision        string `toml:"config_revision"`  // what a new release writes differently is no drift
		ListenHost      string `toml:"listen_host,omitempty"`
		WithoutTLS      string `toml:"listen_without_tls,omitempty"`
		CA              string `toml:"tls_ca,omitempty"`
		Certificate     string `toml:"tls_certificate,omitempty"`
		Key             string `toml:"tls_key,omitempty"`
	}{
		m.DataDir(), m.ClientAddress, m.MemberAddress, m.OperatorAddress, m.HTTPAddress, m.RedisAddress,
		cluster.String(), m.Name, strings.Join(peers, ","), "operator",
		"text", "unlimited", version.Release(), config.ListenHost, withoutTLS, m.tls.CA, m.tls.Certificate, m.tls.Key,
	})
	if err != nil {
		return err
	}
	return durable.WriteFile(m.ConfigFile(), text.Bytes(), 0o644)
}

// form forms the cluster, if that was not done before, and waits for a leader.
func (c *Cluster) form(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, formTimeout)
	defer cancel()
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		err = c.formMembers(ctx)
	}()
	select {
	case <-done:
	case <-c.watch.earlyHit:
		cancel()
		<-done
	}
	if early := c.watch.earlyError(); early != nil {
		return early // the other errors are only a consequence
	}
	if err != nil {
		return err
	}
	c.watch.setFormed()
	return nil
}

func (c *Cluster) formMembers(ctx context.Context) error {
	for i, m := range c.members {
		status, err := membership.AwaitOwn(ctx, c.client.Operator(), m.OperatorAddress)
		if err != nil {
			return err
		}
		if status.GetClusterId() != c.record.ClusterID.String() {
			return fmt.Errorf("%s answers for cluster %s, not for cluster %s: another process is using that port",
				m.OperatorAddress, status.GetClusterId(), c.record.ClusterID)
		}
		if i == 0 && !c.record.Bootstrapped && status.GetPhase() == ballastv1.Phase_PHASE_BLANK {
			if err := c.grantPermit(ctx); err != nil {
				return fmt.Errorf("form the cluster with %s: %w", m.Name, err)
			}
		}
	}
	if err := c.awaitLeader(ctx); err != nil {
		return err
	}
	if err := c.awaitNewMembers(ctx); err != nil {
		return err
	}
	if c.credentials != nil {
		if err := c.ensureToken(ctx); err != nil {
			return err
		}
	}
	return c.readTestClock(ctx)
}

// awaitNewMembers adds the non-voters of a new cluster, waits until each member knows the addresses
// of all voters, and records that the members have data.
func (c *Cluster) awaitNewMembers(ctx context.Context) error {
	operator := c.client.Operator()
	for _, m := range c.members {
		if c.record.initialised(m.Name) {
			continue
		}
		if !m.Voter {
			if _, err := membership.Add(ctx, operator, m.OperatorAddress, true, membership.Silent); err != nil {
				return err
			}
		}
		err := await(ctx, m.Name+" has not joined the cluster", func() bool {
			status, _ := operator.Status(ctx, m.OperatorAddress) // a member closes its ports when it stops being blank
			return knowsAll(status)
		})
		if err != nil {
			return err
		}
		c.record.Initialised, c.record.Bootstrapped = append(c.record.Initialised, m.Name), true
	}
	return c.record.save()
}

// knowsAll reports whether a member lists its cluster's members, each with its client address.
func knowsAll(status *ballastv1.StatusResponse) bool {
	lacksAddress := func(m *ballastv1.Member) bool { return m.GetClientAddress() == "" }
	return len(status.GetMembers()) > 0 && !slices.ContainsFunc(status.GetMembers(), lacksAddress)
}

func (c *Cluster) awaitLeader(ctx context.Context) error {
	return await(ctx, "no leader was elected", func() bool {
		for _, answer := range c.client.Operator().StatusOfAll(ctx) {
			if answer.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER {
				c.leader = answer.Status.GetName()
				return true
			}
		}
		return false
	})
}

// await waits until a condition holds. otherwise begins the error if ctx ends first.
func await(ctx context.Context, otherwise string, holds func() bool) error {
	for !holds() {
		if err := wait.For(ctx, pollEvery); err != nil {
			return fmt.Errorf("%s: %w", otherwise, err)
		}
	}
	return nil
}

// Dir returns the absolute path of the cluster's directory.
func (c *Cluster) Dir() string { return c.dir }

// Members returns the members.
func (c *Cluster) Members() []Member { return slices.Clone(c.members) }

// Endpoints returns the members' client addresses.
func (c *Cluster) Endpoints() []string {
	endpoints := make([]string, len(c.members))
	for i, m := range c.members {
		endpoints[i] = m.ClientAddress
	}
	return endpoints
}

// Leader returns the name of the member that led when the cluster had started.
func (c *Cluster) Leader() string { return c.leader }

// Client returns a client of the cluster. Stop closes it.
func (c *Cluster) Client() *client.Client { return c.client }

// Wait waits until ctx ends. If all members are permanently down, it returns an error.
func (c *Cluster) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-c.watch.down:
		return errors.New("all members are down")
	}
}

// Stop stops all members and waits for them. It kills a member that does not stop within 15 s.
func (c *Cluster) Stop() {
	if c.client != nil {
		_ = c.client.Close() // it was only read
	}
	if c.watch != nil {
		c.watch.stop()
	}
	if c.reservation != nil {
		_ = c.reservation.Close() // it never accepted anything
	}
	_ = c.lock.Close() // releases the lock
}
