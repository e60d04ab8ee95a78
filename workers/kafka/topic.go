package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/ballastdb/ballast/workers/broker"
)

// Inspect implements broker.Connection.
func (c *connection) Inspect(ctx context.Context) (found broker.Destination, err error) {
	found.Name = "the topic " + c.config.Topic
	request := kmsg.NewPtrMetadataRequest() // it creates no topic
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &c.config.Topic}}
	cluster, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return found, c.explainDial(err)
	}
	partition, err := firstPartition(cluster)
	if err != nil {
		return found, cmp.Or(c.config.refusal(err), fmt.Errorf("%s is not available: %w", found.Name, err))
	}
	at := slices.IndexFunc(cluster.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == partition.Leader })
	if at < 0 {
		return found, fmt.Errorf("partition 0 of %s has no leader: check that the brokers with its replicas run", found.Name)
	}
	leader := c.client.Broker(int(partition.Leader))
	if _, err := leader.RetriableRequest(ctx, kmsg.NewPtrApiVersionsRequest()); err != nil {
		address := net.JoinHostPort(cluster.Brokers[at].Host, strconv.Itoa(int(cluster.Brokers[at].Port)))
		return found, fmt.Errorf("the leader of %s cannot be reached at %s, the address that it advertises: "+
			"check that this broker runs, and check its advertised.listeners: %w", found.Name, address, err)
	}
	if id := cluster.Topics[0].TopicID; id != [16]byte{} {
		found.ID = string(id[:])
	}
	found.End = c.readEnd(ctx, leader)
	settings, err := c.readSettings(ctx, leader)
	if err != nil {
		found.Warnings = []string{broker.Unreadable(err)}
		return found, nil
	}
	if strings.Contains(settings["cleanup.policy"], "compact") {
		return found, broker.Refusef("%s is compacted, so it would drop the sink's messages, which have no key: "+
			"set cleanup.policy=delete", found.Name)
	}
	found.Warnings = warnings(settings, len(partition.Replicas))
	return found, nil
}

func (c *connection) explainDial(err error) error {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET): // a proxy does that too while its broker is down
		return fmt.Errorf("the broker closed the connection: check that it runs, and check --tls and the login: %w", err)
	case c.usesTLS && errors.Is(err, context.DeadlineExceeded): // without TLS, a broker may wait for the rest of a request
		err = fmt.Errorf("check that the broker is running and uses TLS at this address: %w", err)
	}
	return cmp.Or(c.config.refusal(err), broker.ExplainDial(err))
}

func firstPartition(cluster *kmsg.MetadataResponse) (partition kmsg.MetadataResponseTopicPartition, err error) {
	for _, topic := range cluster.Topics {
		if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
			return partition, err
		}
		for _, p := range topic.Partitions {
			if p.Partition == 0 {
				return p, nil
			}
		}
	}
	return partition, kerr.UnknownTopicOrPartition
}

// readEnd returns the offset that the next message gets, or nil if the broker does not say.
func (c *connection) readEnd(ctx context.Context, leader kmsg.Requestor) *uint64 {
	latest := kmsg.NewListOffsetsRequestTopicPartition()
	latest.Timestamp = -1
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: c.config.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{latest}}}
	answer, err := request.RequestWith(ctx, leader)
	if err != nil || len(answer.Topics) == 0 || len(answer.Topics[0].Partitions) == 0 {
		return nil
	}
	if p := answer.Topics[0].Partitions[0]; p.ErrorCode == 0 && p.Offset >= 0 {
		return new(uint64(p.Offset))
	}
	return nil
}

func (c *connection) readSettings(ctx context.Context, leader kmsg.Requestor) (map[string]string, error) {
	if c.unreadable != nil {
		return nil, c.unreadable
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.config.Topic}}
	answer, err := request.RequestWith(ctx, leader)
	if err != nil {
		return nil, err
	}
	settings := map[string]string{}
	for _, resource := range answer.Resources {
		if err := kerr.ErrorForCode(resource.ErrorCode); err != nil {
			c.unreadable = fmt.Errorf("allow this user DescribeConfigs on the topic: %w", err)
			return nil, c.unreadable
		}
		for _, setting := range resource.Configs {
			if setting.Value != nil {
				settings[setting.Name] = *setting.Value
			}
		}
	}
	return settings, nil
}

// warnings describes the settings of a topic with which a consumer may not get every message.
func warnings(settings map[string]string, replicas int) (all []string) {
	warnIf := func(risky bool, name, effect string) {
		if risky {
			all = append(all, fmt.Sprintf("%s=%s %s", name, settings[name], effect))
		}
	}
	isBelow := func(name string, limit int64) bool {
		value, err := strconv.ParseInt(settings[name], 10, 64)
		return err == nil && value >= 0 && value < limit // -1 means no limit
	}
	const deletes, loses = "deletes old messages, even unread ones", "can lose acknowledged messages when a broker fails"
	warnIf(isBelow("retention.ms", broker.ShortRetention.Milliseconds()), "retention.ms", deletes)
	warnIf(isBelow("retention.bytes", math.MaxInt64), "retention.bytes", deletes)
	warnIf(replicas > 1 && isBelow("min.insync.replicas", 2), "min.insync.replicas", loses)
	warnIf(settings["unclean.leader.election.enable"] == "true", "unclean.leader.election.enable", loses)
	warnIf(slices.Contains([]string{"snappy", "lz4", "zstd"}, settings["compression.type"]), "compression.type",
		"makes the broker use a codec that some consumers lack")
	return all
}
