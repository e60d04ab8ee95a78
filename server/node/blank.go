package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"uuid"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/forming"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

// awaitData keeps a member with peers blank until its data directory belongs to a cluster. It
// returns at once if there are no peers, or if raft has run on the directory before. testClock is
// the start of the test clock that an operator has asked for with the permit, or 0.
func awaitData(ctx context.Context, options Options) (testClock int64, err error) {
	c := options.Config
	if len(c.Peers) == 0 {
		return 0, nil
	}
	volume, err := offline.OpenVolume(c.DataDir, options.ConfiguredMember(), c.LogStore, options.Logger.Named("log"))
	if err != nil {
		return 0, err
	}
	p := newProcess(options)
	stage, err := volume.Stage()
	var refused *datadir.RefusedError
	if errors.As(err, &refused) && refused.Problem == datadir.Locked { // wait for it as a normal start does
		data := stores{process: p}
		if err := errors.Join(data.openDataDir(ctx), p.undo.unwind(ctx)); err != nil {
			return 0, err
		}
		stage, _ = volume.Stage()
	}
	if stage != raftv1.Stage_STAGE_BLANK && stage != raftv1.Stage_STAGE_PREPARED {
		return 0, nil // a normal start says what is wrong, if anything
	}
	err = newFront(p, nil).runBlank(ctx, volume)
	stop, cancel := context.WithTimeout(context.Background(), c.ShutdownTimeout)
	defer cancel()
	err = errors.Join(err, p.undo.unwind(stop))
	return p.testClock.Load(), err
}

// ConfiguredMember returns which member the configuration, or else the certificate, says this is.
func (o Options) ConfiguredMember() offline.NewMember {
	m := offline.NewMember{ClusterID: o.Config.ClusterID, Name: o.Config.Name}
	if o.TLS != nil {
		certified := o.TLS.Identity()
		m.ClusterID, m.Name = cmp.Or(m.ClusterID, certified.Cluster), cmp.Or(m.Name, certified.Name)
	}
	return m
}

// checkConfigured returns a *config.Error if the keys cluster_id and name contradict the data
// directory.
func checkConfigured(c config.Config, found datadir.Identity) error {
	if (c.ClusterID == uuid.Nil() || c.ClusterID == found.ClusterID) && (c.Name == "" || c.Name == found.Name) {
		return nil
	}
	return &config.Error{Problems: []string{fmt.Sprintf(
		"the data directory %s belongs to member %s of cluster %s, but name and cluster_id say %s of %s: mount the right volume, or correct them",
		c.DataDir, found.Name, found.ClusterID, cmp.Or(c.Name, found.Name), cmp.Or(c.ClusterID, found.ClusterID),
	)}}
}

// runBlank answers peers, probes and requests for the status until the volume has data.
func (fr *front) runBlank(ctx context.Context, volume *offline.Volume) (err error) {
	identity := volume.Identity()
	if fr.TLS != nil {
		if err := CheckIdentity(fr.TLS, identity); err != nil {
			return err
		}
	}
	fr.identify(identity)
	member := forming.NewBlank(forming.BlankConfig{
		Self: fr.joinRequest(), Peers: fr.Config.Peers, Permit: fr.Config.Permit, Volume: volume, Network: fr.dialer(),
		Logger: fr.Logger.Named("forming"),
	})
	addresses := fr.Config
	addresses.HTTPAddress, addresses.RedisAddress = "", ""
	if err := fr.bindAddresses(ctx, addresses); err != nil {
		return err
	}
	fr.answerAsBlank(member)
	fr.Logger.Info("this member has no data: it is blank until it joins or forms its cluster", "id", fr.id, "peers", fr.Config.Peers)
	fr.Systemd.Ready()
	fr.spawn("end the reports to the service manager", func(ctx context.Context) {
		fr.Systemd.Watch(ctx, func() string { return "blank: " + member.Reason() }, func(context.Context) error { return nil })
	})

	done := make(chan struct{})
	fr.spawn("stop asking the peers", func(ctx context.Context) {
		defer close(done)
		member.Run(ctx)
	})
	select {
	case <-done:
	case err = <-fr.failed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	return err
}

// answerAsBlank serves all three addresses. Callers get the member's status, and a refusal of
// everything else.
func (fr *front) answerAsBlank(member *forming.Blank) {
	fr.answerWithoutRaft(func() status.Facts { return status.BlankFacts(member.Reason()) }, fr.blankStatus(member), fr.grantPermit)
	peers := grpc.NewServer(append(connlimit.ServerOptions(), fr.security.ServerOptions()...)...)
	raftv1.RegisterFormingServiceServer(peers, forming.BlankService{ClusterID: fr.clusterID(), Blank: member})
	stopPeers := serve(peers, fr.listeners.member, fr.failed)
	fr.answering.pushClose("stop answering peers", func() error {
		stopPeers(peers.Stop)
		return nil
	})
}

// answerWithoutRaft serves the client and the operator address of a member that cannot start yet.
func (fr *front) answerWithoutRaft(facts func() status.Facts, intercept ...grpc.UnaryServerInterceptor) {
	who := status.Identity{Self: fr.self(), ClusterID: fr.clusterID(), Epoch: fr.identity.Epoch, Version: version.String(), PID: os.Getpid()}
	fr.starting = &grpcserver.Starting{Identity: who, Facts: facts}
	fr.metrics.Collect(fr.facts)
	options := grpcserver.Options(grpcserver.Config{Logger: fr.Logger.Named("calls"), Panics: fr.Panics, Observer: fr.metrics})
	fr.security.Guard.Bearers(func(string) (access.Bearer, error) {
		return access.Bearer{}, outcome.Retryable("this member is %s, so it knows no tokens: ask another one", facts().Progress.Phase)
	})
	options = append(options, fr.security.ServerOptions()...)
	options = append(options, grpc.ChainUnaryInterceptor(intercept...))
	client, operator := grpc.NewServer(options...), grpc.NewServer(options...)
	new(services).registerServices(fr.starting, client, operator)
	fr.registerHealth(client, operator)

	fr.undo.push("stop answering", fr.answering.unwind)
	split := metrics.Split(fr.listeners.operator, fr.TLS != nil, fr.Logger.Named("operators"))
	fr.answering.pushClose("stop listening to operators", split.Close)
	fr.servePages(split.HTTP())
	stopOperator := serve(operator, split.GRPC(), fr.failed)
	stopClient := serve(client, fr.listeners.client, fr.failed)
	fr.answering.pushClose("stop answering calls", func() error {
		stopOperator(operator.Stop)
		stopClient(client.Stop)
		return nil
	})
}

// blankStatus answers every request for the status. A member that is starting makes most callers
// wait, but a blank one may stay blank until an operator has read its status and added it.
func (fr *front) blankStatus(member *forming.Blank) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if _, ok := request.(*ballastv1.StatusRequest); !ok {
			return next(ctx, request)
		}
		answer, err := next(ctx, &ballastv1.StatusRequest{WhileStarting: true})
		if s, ok := answer.(*ballastv1.StatusResponse); ok {
			s.RecoveryEpoch = member.Epoch()
		}
		return answer, err
	}
}

// grantPermit takes an operator's Bootstrap as the permit, if the configuration says so. The member
// then forms the cluster only if all peers are blank, as with any permit.
func (fr *front) grantPermit(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	r, ok := request.(*ballastv1.BootstrapRequest)
	if !ok || fr.Config.Permit == nil || !fr.Config.Permit.NeedsGrant() {
		return next(ctx, request)
	}
	if at := r.GetTestClock(); at != 0 {
		if err := format.CheckTestTime("test_clock", at); err != nil {
			return nil, outcome.Invalid("%v", err)
		}
	}
	fr.testClock.Store(r.GetTestClock()) // before the grant, which lets the member go on
	fr.Config.Permit.Grant()
	fr.Logger.Info("an operator has allowed this member to form the cluster")
	return &ballastv1.BootstrapResponse{}, nil
}
