// segmentio/kafka-go: each step as an application does it with this client (../README.md).
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"
	. "writ/clients"
)

var (
	ctx    = context.Background()
	codecs = map[string]kafka.Compression{"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd}
	failed = log.New(os.Stderr, "kafka-go: ", log.LstdFlags)
)

var secure sasl.Mechanism

type client struct {
	*kafka.Client
	address   net.Addr
	transport kafka.RoundTripper
}

func (client) Lacks() map[string]string {
	return map[string]string{"idempotent": "kafka-go has no idempotent producer",
		"transactions": "its Writer has no transactions", "new-protocol": "it has only the classic protocol of groups"}
}

func (c client) Create(topic string, partitions int, config map[string]string) {
	wanted := kafka.TopicConfig{Topic: topic, NumPartitions: partitions, ReplicationFactor: 3}
	for name, value := range config {
		wanted.ConfigEntries = append(wanted.ConfigEntries, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
	}
	Check(Must(c.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{wanted}})).Errors[topic])
}

func (c client) Topics() []string {
	var names []string
	for _, t := range Must(c.Metadata(ctx, &kafka.MetadataRequest{})).Topics {
		names = append(names, t.Name)
	}
	return names
}

func (c client) Describe(topic string) int {
	found := Must(c.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}})).Topics[0]
	Check(found.Error)
	return len(found.Partitions)
}

func (c client) Configs(topic string) map[string]string {
	found := Must(c.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{
		{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic}}})).Resources[0]
	Check(found.Error)
	values := map[string]string{}
	for _, e := range found.ConfigEntries {
		values[e.ConfigName] = e.ConfigValue
	}
	return values
}

func (c client) Alter(topic string, config map[string]string) {
	wanted := kafka.IncrementalAlterConfigsRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic}
	for name, value := range config {
		wanted.Configs = append(wanted.Configs, kafka.IncrementalAlterConfigsRequestConfig{Name: name, Value: value,
			ConfigOperation: kafka.ConfigOperationSet})
	}
	Check(Must(c.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{wanted}})).Resources[0].Error)
}

func (c client) Delete(topic string) {
	Check(Must(c.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}})).Errors[topic])
}

func (c client) write(topic string, how How, messages []kafka.Message) error {
	// It asks who leads now and then, up to 6 s apart, and perhaps a node that has died: ten attempts can be too few.
	writer := &kafka.Writer{MaxAttempts: 20, Addr: c.address, Transport: c.transport, Topic: topic, RequiredAcks: kafka.RequireAll,
		Compression: codecs[how.Codec], BatchTimeout: 20 * time.Millisecond, BatchSize: max(len(messages), 1),
		Balancer:    kafka.BalancerFunc(func(kafka.Message, ...int) int { return int(how.Partition) }),
		ErrorLogger: failed}
	defer writer.Close()
	return writer.WriteMessages(ctx, messages...)
}

func (c client) Produce(topic string, records []Record, how How) {
	var messages []kafka.Message
	for _, r := range records {
		m := kafka.Message{Key: r.Key, Value: r.Value, Time: r.Time}
		for _, h := range r.Headers {
			m.Headers = append(m.Headers, kafka.Header{Key: h.Key, Value: h.Value})
		}
		messages = append(messages, m)
	}
	Check(c.write(topic, how, messages))
}

func (c client) offsets(topic string, wanted kafka.OffsetRequest) kafka.PartitionOffsets {
	var found kafka.PartitionOffsets
	Until(func() bool { // when the leader has changed, this client leaves it to the application to ask again
		all := Must(c.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: {wanted}}}))
		found = all.Topics[topic][0]
		return !errors.Is(found.Error, kafka.NotLeaderForPartition)
	}, "the leader is found", 60*time.Second)
	Check(found.Error)
	return found
}

func (c client) Read(topic string, partition int32, offset int64, count int) []Record {
	if count < 0 {
		count = int(c.offsets(topic, kafka.LastOffsetOf(int(partition))).LastOffset - offset)
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: Bootstrap, Topic: topic, Partition: int(partition),
		Dialer:  &kafka.Dialer{Timeout: 10 * time.Second, DualStack: true, TLS: TLS(), SASLMechanism: secure},
		MaxWait: 500 * time.Millisecond, ErrorLogger: failed})
	defer reader.Close()
	Check(reader.SetOffset(offset))
	limited, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	var got []Record
	for len(got) < count {
		m := Must(reader.ReadMessage(limited))
		one := Record{Key: m.Key, Value: m.Value, Time: m.Time, Offset: m.Offset}
		for _, h := range m.Headers {
			one.Headers = append(one.Headers, Header{Key: h.Key, Value: h.Value})
		}
		got = append(got, one)
	}
	return got
}

func (c client) ByTime(topic string, partition int32, at time.Time) int64 {
	for offset := range c.offsets(topic, kafka.TimeOffsetOf(int(partition), at)).Offsets {
		return offset
	}
	return -1
}

func (c client) Outcomes(topic string, values [][]byte) []error {
	var messages []kafka.Message
	for _, value := range values {
		messages = append(messages, kafka.Message{Key: []byte("k"), Value: value})
	}
	err := c.write(topic, How{}, messages)
	var each kafka.WriteErrors
	if err == nil {
		return make([]error, len(values))
	}
	if !errors.As(err, &each) {
		panic(err)
	}
	return each
}

// member is a Reader of a group. It does not tell its partitions: they are looked up by its client id.
type member struct {
	c              client
	reader         *kafka.Reader
	topic, id, own string
	cancel         context.CancelFunc
	ended          sync.WaitGroup
}

func (c client) Member(topic, group string, onRecord func(int32, int64, []byte)) Member {
	m := &member{c: c, topic: topic, id: group, own: fmt.Sprint("member-", time.Now().UnixNano())}
	m.reader = kafka.NewReader(kafka.ReaderConfig{Brokers: Bootstrap, GroupID: group, Topic: topic,
		Dialer:  &kafka.Dialer{ClientID: m.own, Timeout: 10 * time.Second, TLS: TLS(), SASLMechanism: secure},
		MaxWait: 500 * time.Millisecond, StartOffset: kafka.FirstOffset,
		SessionTimeout: 6 * time.Second, HeartbeatInterval: time.Second, RebalanceTimeout: 10 * time.Second,
		JoinGroupBackoff: time.Second, ErrorLogger: failed})
	var running context.Context
	running, m.cancel = context.WithCancel(ctx)
	m.ended.Go(func() {
		for {
			r, err := m.reader.FetchMessage(running)
			if running.Err() != nil {
				return
			}
			if err != nil {
				failed.Println("fetch:", err)
				continue
			}
			onRecord(int32(r.Partition), r.Offset, r.Value)
			if err := m.reader.CommitMessages(running, r); err != nil {
				failed.Println("commit:", err) // what is read next is committed with the rest
			}
		}
	})
	return m
}

func (m *member) Partitions() []int32 {
	var mine []int32
	described, err := m.c.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{m.id}})
	if err != nil || described.Groups[0].Error != nil {
		return nil // its coordinator is being moved
	}
	for _, one := range described.Groups[0].Members {
		if one.ClientID != m.own {
			continue
		}
		for _, t := range one.MemberAssignments.Topics {
			for _, p := range t.Partitions {
				mine = append(mine, int32(p))
			}
		}
	}
	return mine
}

func (m *member) Close() {
	m.cancel()
	m.ended.Wait()
	Check(m.reader.Close())
}

func (c client) Groups() []string {
	found := Must(c.ListGroups(ctx, &kafka.ListGroupsRequest{}))
	Check(found.Error)
	var ids []string
	for _, g := range found.Groups {
		ids = append(ids, g.GroupID)
	}
	return ids
}

func (c client) Group(id string) (string, int) {
	found := Must(c.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{id}})).Groups[0]
	Check(found.Error)
	return found.GroupState, len(found.Members)
}

func (c client) Offsets(id, topic string) map[int32]int64 {
	found := Must(c.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: id,
		Topics: map[string][]int{topic: {0, 1, 2, 3, 4, 5}}}))
	Check(found.Error)
	committed := map[int32]int64{}
	for _, p := range found.Topics[topic] {
		Check(p.Error)
		committed[int32(p.Partition)] = p.CommittedOffset
	}
	return committed
}

func (c client) DeleteGroup(id string) {
	Check(Must(c.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{id}})).Errors[id])
}

// relayWithDefaults uses acks=0, and so learns of no rejection.
func (c client) relayWithDefaults() {
	writer := &kafka.Writer{Addr: c.address, Transport: c.transport, Topic: RelayTopic}
	defer writer.Close()
	Relay(func(values [][]byte) []error {
		var messages []kafka.Message
		for _, value := range values {
			messages = append(messages, kafka.Message{Value: value})
		}
		return slices.Repeat([]error{writer.WriteMessages(ctx, messages...)}, len(values))
	})
}

// It has no idempotent producer.
func (c client) relay() {
	writer := &kafka.Writer{MaxAttempts: 20, Addr: c.address, Transport: c.transport, Topic: RelayTopic,
		RequiredAcks: kafka.RequireAll, BatchSize: 1}
	defer writer.Close()
	Relay(func(values [][]byte) (said []error) {
		for _, value := range values {
			said = append(said, writer.WriteMessages(ctx, kafka.Message{Value: value}))
		}
		return said
	})
}

func main() {
	address := kafka.TCP(Bootstrap...)
	switch Login.Mechanism {
	case "PLAIN":
		secure = plain.Mechanism{Username: Login.User, Password: Login.Password}
	case "SCRAM-SHA-256":
		secure = Must(scram.Mechanism(scram.SHA256, Login.User, Login.Password))
	case "SCRAM-SHA-512":
		secure = Must(scram.Mechanism(scram.SHA512, Login.User, Login.Password))
	}
	transport := &kafka.Transport{TLS: TLS(), SASL: secure}
	c := client{&kafka.Client{Addr: address, Timeout: 15 * time.Second, Transport: transport}, address, transport}
	if Defaults {
		c.relayWithDefaults()
	} else if RelayTopic != "" {
		c.relay()
	} else if !Enter(c) {
		Play(c)
	}
}
