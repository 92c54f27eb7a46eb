// sarama: each step as an application does it with this client (../README.md).
package main

import (
	"context"
	"errors"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
	. "writ/clients"
)

var codecs = map[string]sarama.CompressionCodec{"gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy,
	"lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD}

func config() *sarama.Config {
	c := loginConfig()
	c.Version = sarama.V3_6_0_0 // the newest protocol that it is told to speak
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Partitioner = sarama.NewManualPartitioner
	return c
}

func loginConfig() *sarama.Config {
	c := sarama.NewConfig()
	c.Producer.Return.Successes = true // without it, a program sees no acknowledgement
	if c.Net.TLS.Config = TLS(); c.Net.TLS.Config != nil {
		c.Net.TLS.Enable = true
	}
	if Login.Mechanism != "" {
		c.Net.SASL.Enable, c.Net.SASL.Mechanism = true, sarama.SASLMechanism(Login.Mechanism)
		c.Net.SASL.User, c.Net.SASL.Password = Login.User, Login.Password
		c.Net.SASL.TokenProvider = token{}
		c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{} }
	}
	return c
}

type token struct{}

func (token) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: Login.Token}, nil
}

// conversation: sarama leaves SCRAM to the application; its own examples do it with this package.
type conversation struct{ *scram.ClientConversation }

func (c *conversation) Begin(user, password, authzID string) error {
	hash := scram.SHA512
	if Login.Mechanism == "SCRAM-SHA-256" {
		hash = scram.SHA256
	}
	client, err := hash.NewClient(user, password, authzID)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

type client struct{ admin sarama.ClusterAdmin }

func (client) Lacks() map[string]string {
	return map[string]string{"new-protocol": "it has only the classic protocol of groups"}
}

func pointers(config map[string]string) map[string]*string {
	values := map[string]*string{}
	for name, value := range config {
		values[name] = &value
	}
	return values
}

func (c client) Create(topic string, partitions int, config map[string]string) {
	Check(c.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: 3,
		ConfigEntries: pointers(config)}, false))
}

func (c client) Topics() []string { return slices.Collect(maps.Keys(Must(c.admin.ListTopics()))) }

func (c client) Describe(topic string) int {
	return len(Must(c.admin.DescribeTopics([]string{topic}))[0].Partitions)
}

func (c client) Configs(topic string) map[string]string {
	values := map[string]string{}
	for _, e := range Must(c.admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic})) {
		values[e.Name] = e.Value
	}
	return values
}

func (c client) Alter(topic string, config map[string]string) {
	changes := map[string]sarama.IncrementalAlterConfigsEntry{}
	for name, value := range pointers(config) {
		changes[name] = sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet,
			Value: value}
	}
	Check(c.admin.IncrementalAlterConfig(sarama.TopicResource, topic, changes, false))
}

func (c client) Delete(topic string) { Check(c.admin.DeleteTopic(topic)) }

func message(topic string, r Record, partition int32) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{Topic: topic, Partition: partition, Value: sarama.ByteEncoder(r.Value), Timestamp: r.Time}
	if r.Key != nil {
		m.Key = sarama.ByteEncoder(r.Key)
	}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
	}
	return m
}

func (c client) Produce(topic string, records []Record, how How) {
	conf := config()
	conf.Producer.Compression = codecs[how.Codec]
	conf.Producer.Retry.Max = 100 // its own three, 100 ms apart, may be over before a partition has a new leader
	if how.Idempotent {
		conf.Producer.Idempotent = true
		conf.Net.MaxOpenRequests = 1
	}
	producer := Must(sarama.NewSyncProducer(Bootstrap, conf))
	defer producer.Close()
	var sent []*sarama.ProducerMessage
	for _, r := range records {
		sent = append(sent, message(topic, r, how.Partition))
	}
	err := producer.SendMessages(sent)
	if failed := (sarama.ProducerErrors{}); errors.As(err, &failed) {
		err = failed[0] // together they say only how many they are
	}
	Check(err)
}

func (c client) Read(topic string, partition int32, offset int64, count int) []Record {
	kafka := Must(sarama.NewClient(Bootstrap, config()))
	defer kafka.Close()
	if count < 0 {
		count = int(Must(kafka.GetOffset(topic, partition, sarama.OffsetNewest)) - offset)
	}
	if count == 0 {
		return nil
	}
	consumer := Must(Must(sarama.NewConsumerFromClient(kafka)).ConsumePartition(topic, partition, offset))
	defer consumer.Close()
	var got []Record
	for len(got) < count {
		select {
		case m := <-consumer.Messages():
			one := Record{Key: m.Key, Value: m.Value, Time: m.Timestamp, Offset: m.Offset}
			for _, h := range m.Headers {
				one.Headers = append(one.Headers, Header{Key: string(h.Key), Value: h.Value})
			}
			got = append(got, one)
		case <-time.After(15 * time.Second):
			Expect(false, "%d of %d came, then nothing for 15 s", len(got), count)
		}
	}
	return got
}

func (c client) ByTime(topic string, partition int32, at time.Time) int64 {
	kafka := Must(sarama.NewClient(Bootstrap, config()))
	defer kafka.Close()
	return Must(kafka.GetOffset(topic, partition, at.UnixMilli()))
}

func (c client) Outcomes(topic string, values [][]byte) []error {
	conf := config()
	conf.Producer.Flush.Messages = len(values)
	producer := Must(sarama.NewSyncProducer(Bootstrap, conf))
	defer producer.Close()
	return sendAll(producer, topic, values)
}

func sendAll(producer sarama.SyncProducer, topic string, values [][]byte) []error {
	var sent []*sarama.ProducerMessage
	for _, value := range values {
		sent = append(sent, message(topic, Record{Key: []byte("k"), Value: value}, 0))
	}
	said := make([]error, len(values))
	var failed sarama.ProducerErrors
	if errors.As(producer.SendMessages(sent), &failed) {
		for _, f := range failed {
			said[slices.Index(sent, f.Msg)] = f.Err
		}
	}
	return said
}

type member struct {
	group    sarama.ConsumerGroup
	cancel   context.CancelFunc
	onRecord func(int32, int64, []byte)
	topic    string
	mutex    sync.Mutex
	mine     []int32
	ended    sync.WaitGroup
}

func (c client) Member(topic, group string, onRecord func(int32, int64, []byte)) Member {
	conf := config()
	conf.Consumer.Offsets.Initial = sarama.OffsetOldest
	conf.Consumer.Offsets.AutoCommit.Interval = 500 * time.Millisecond
	conf.Consumer.Group.Session.Timeout = 6 * time.Second
	conf.Consumer.Group.Heartbeat.Interval = time.Second
	m := &member{group: Must(sarama.NewConsumerGroup(Bootstrap, group, conf)), onRecord: onRecord, topic: topic}
	var ctx context.Context
	ctx, m.cancel = context.WithCancel(context.Background())
	m.ended.Go(func() {
		for ctx.Err() == nil { // Consume ends with each rebalance
			if err := m.group.Consume(ctx, []string{topic}, m); err != nil {
				log.Println("consume:", err)
				time.Sleep(100 * time.Millisecond)
			}
		}
	})
	return m
}

func (m *member) has(partitions []int32) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.mine = partitions
}

func (m *member) Setup(s sarama.ConsumerGroupSession) error {
	m.has(s.Claims()[m.topic])
	return nil
}

func (m *member) Cleanup(sarama.ConsumerGroupSession) error {
	m.has(nil)
	return nil
}

func (m *member) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case r, open := <-claim.Messages():
			if !open {
				return nil
			}
			m.onRecord(r.Partition, r.Offset, r.Value)
			s.MarkMessage(r, "")
		case <-s.Context().Done():
			return nil
		}
	}
}

func (m *member) Partitions() []int32 {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return slices.Clone(m.mine)
}

func (m *member) Close() {
	m.cancel()
	m.ended.Wait()
	if err := m.group.Close(); err != nil {
		log.Println("close:", err)
	}
}

// A client of its own: ListConsumerGroups asks every node, and sarama answers EOF once for its old
// connection to a node that was away meanwhile.
func (c client) Groups() []string {
	admin := Must(sarama.NewClusterAdmin(Bootstrap, config()))
	defer admin.Close()
	return slices.Collect(maps.Keys(Must(admin.ListConsumerGroups())))
}

func (c client) Group(id string) (string, int) {
	group := Must(c.admin.DescribeConsumerGroups([]string{id}))[0]
	Expect(group.Err == sarama.ErrNoError, "%v", group.Err)
	return group.State, len(group.Members)
}

func (c client) Offsets(id, topic string) map[int32]int64 {
	found := map[int32]int64{}
	for p, block := range Must(c.admin.ListConsumerGroupOffsets(id, nil)).Blocks[topic] {
		found[p] = block.Offset
	}
	return found
}

func (c client) DeleteGroup(id string) { Check(c.admin.DeleteConsumerGroup(id)) }

func relay() {
	conf := config()
	conf.Producer.Idempotent, conf.Net.MaxOpenRequests = true, 1
	conf.Producer.Retry.Max = 100
	conf.Producer.Flush.MaxMessages = 1
	if Defaults {
		conf = loginConfig()
	}
	producer := Must(sarama.NewSyncProducer(Bootstrap, conf))
	defer producer.Close()
	Relay(func(values [][]byte) []error {
		return sendAll(producer, RelayTopic, values)
	})
}

func main() {
	sarama.Logger = log.New(os.Stderr, "sarama: ", log.LstdFlags)
	if RelayTopic != "" {
		relay()
		return
	}
	if Enter(client{}) {
		return
	}
	if os.Getenv("CLIENTS_STEPS") == "rights" {
		Step("rights", "", "", rights)
		return
	}
	admin := Must(sarama.NewClusterAdmin(Bootstrap, config()))
	defer admin.Close()
	Play(client{admin})
}
