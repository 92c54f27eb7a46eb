// franz-go: each step as an application does it with this client (../README.md).
package main

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	. "writ/clients"
)

var (
	ctx    = context.Background()
	codecs = map[string]kgo.CompressionCodec{"": kgo.NoCompression(), "none": kgo.NoCompression(),
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(),
		"zstd": kgo.ZstdCompression()}
)

func open(options ...kgo.Opt) *kgo.Client { return Must(kgo.NewClient(reach(options...)...)) }

// reach adds where the cluster is, and how to log in.
func reach(options ...kgo.Opt) []kgo.Opt {
	if config := TLS(); config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	keys := scram.Auth{User: Login.User, Pass: Login.Password}
	switch Login.Mechanism {
	case "PLAIN":
		options = append(options, kgo.SASL(plain.Auth{User: Login.User, Pass: Login.Password}.AsMechanism()))
	case "SCRAM-SHA-256":
		options = append(options, kgo.SASL(keys.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		options = append(options, kgo.SASL(keys.AsSha512Mechanism()))
	case "OAUTHBEARER":
		options = append(options, kgo.SASL(oauth.Auth{Token: Login.Token}.AsMechanism()))
	}
	return append(options, kgo.SeedBrokers(Bootstrap...))
}

type client struct{ admin *kadm.Client }

func (client) Lacks() map[string]string { return nil }

func (c client) Create(topic string, partitions int, config map[string]string) {
	values := map[string]*string{}
	for name, value := range config {
		values[name] = kadm.StringPtr(value)
	}
	Check(Must(c.admin.CreateTopic(ctx, int32(partitions), 3, values, topic)).Err)
}

func (c client) Topics() []string { return Must(c.admin.ListTopics(ctx)).Names() }

func (c client) Describe(topic string) int {
	return len(Must(c.admin.ListTopics(ctx, topic))[topic].Partitions)
}

func (c client) Configs(topic string) map[string]string {
	found := Must(Must(c.admin.DescribeTopicConfigs(ctx, topic)).On(topic, nil))
	Check(found.Err)
	values := map[string]string{}
	for _, config := range found.Configs {
		values[config.Key] = config.MaybeValue()
	}
	return values
}

func (c client) Alter(topic string, config map[string]string) {
	var changes []kadm.AlterConfig
	for name, value := range config {
		changes = append(changes, kadm.AlterConfig{Name: name, Value: kadm.StringPtr(value)})
	}
	Check(Must(Must(c.admin.AlterTopicConfigs(ctx, changes, topic)).On(topic, nil)).Err)
}

func (c client) Delete(topic string) { Check(Must(c.admin.DeleteTopic(ctx, topic)).Err) }

func (c client) Produce(topic string, records []Record, how How) {
	options := []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(codecs[how.Codec])}
	if !how.Idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	producer := open(options...)
	defer producer.Close()
	var sent []*kgo.Record
	for _, r := range records {
		one := &kgo.Record{Topic: topic, Partition: how.Partition, Key: r.Key, Value: r.Value, Timestamp: r.Time}
		for _, h := range r.Headers {
			one.Headers = append(one.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
		sent = append(sent, one)
	}
	Check(producer.ProduceSync(ctx, sent...).FirstErr())
}

func (c client) Read(topic string, partition int32, offset int64, count int) []Record {
	if count < 0 {
		end, _ := Must(c.admin.ListEndOffsets(ctx, topic)).Lookup(topic, partition)
		Check(end.Err)
		count = int(end.Offset - offset)
	}
	consumer := open(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		topic: {partition: kgo.NewOffset().At(offset)}}))
	defer consumer.Close()
	limited, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	var got []Record
	for len(got) < count {
		fetches := consumer.PollFetches(limited)
		Check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) {
			one := Record{Key: r.Key, Value: r.Value, Time: r.Timestamp, Offset: r.Offset}
			for _, h := range r.Headers {
				one.Headers = append(one.Headers, Header{Key: h.Key, Value: h.Value})
			}
			got = append(got, one)
		})
	}
	return got[:count]
}

func (c client) ByTime(topic string, partition int32, at time.Time) int64 {
	found, _ := Must(c.admin.ListOffsetsAfterMilli(ctx, at.UnixMilli(), topic)).Lookup(topic, partition)
	Check(found.Err)
	return found.Offset
}

func (c client) Outcomes(topic string, values [][]byte) []error {
	options := []kgo.Opt{kgo.ProducerLinger(500 * time.Millisecond)}
	if Entering { // it would try for ever
		options = append(options, kgo.RecordDeliveryTimeout(10*time.Second))
	}
	producer := open(options...)
	defer producer.Close()
	said := make([]error, len(values))
	for i, value := range values {
		producer.Produce(ctx, &kgo.Record{Topic: topic, Key: []byte("k"), Value: value},
			func(_ *kgo.Record, err error) { said[i] = err })
	}
	Check(producer.Flush(ctx))
	return said
}

type member struct {
	consumer *kgo.Client
	mutex    sync.Mutex
	mine     []int32
	ended    sync.WaitGroup
}

func (m *member) changed(topic string, came bool) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, parts map[string][]int32) {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		m.mine = slices.DeleteFunc(m.mine, func(p int32) bool { return slices.Contains(parts[topic], p) })
		if came {
			m.mine = append(m.mine, parts[topic]...)
		}
	}
}

func (c client) Member(topic, group string, onRecord func(int32, int64, []byte)) Member {
	return join(topic, group, onRecord)
}

func (c client) NewMember(topic, group string, onRecord func(int32, int64, []byte)) Member {
	return join(topic, group, onRecord, kgo.ServerSideBalancer())
}

func (c client) IsNew(id string) bool {
	group := Must(c.admin.DescribeConsumerGroups(ctx, id))[id]
	return group.Err == nil && len(group.Members) > 0
}

func join(topic, group string, onRecord func(int32, int64, []byte), more ...kgo.Opt) Member {
	m := &member{}
	m.consumer = open(append(more, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(time.Second),
		kgo.OnPartitionsAssigned(m.changed(topic, true)), kgo.OnPartitionsRevoked(m.changed(topic, false)),
		kgo.OnPartitionsLost(m.changed(topic, false)))...)
	m.ended.Go(func() {
		for {
			fetches := m.consumer.PollFetches(ctx)
			if fetches.IsClientClosed() {
				return
			}
			fetches.EachError(func(_ string, p int32, err error) { println("fetch:", p, err.Error()) })
			fetches.EachRecord(func(r *kgo.Record) { onRecord(r.Partition, r.Offset, r.Value) })
			if err := m.consumer.CommitUncommittedOffsets(ctx); err != nil {
				println("commit:", err.Error()) // the next one tells it again
			}
		}
	})
	return m
}

func (m *member) Partitions() []int32 {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return slices.Clone(m.mine)
}

func (m *member) Close() {
	m.consumer.Close()
	m.ended.Wait()
}

func (c client) Groups() []string { return Must(c.admin.ListGroups(ctx)).Groups() }

func (c client) Group(id string) (string, int) {
	group := Must(c.admin.DescribeGroups(ctx, id))[id]
	Check(group.Err)
	return group.State, len(group.Members)
}

func (c client) Offsets(id, topic string) map[int32]int64 {
	found := map[int32]int64{}
	offsets, err := c.admin.FetchOffsets(ctx, id)
	if errors.Is(err, io.EOF) { // it looks for the coordinator once, perhaps where a node has ended meanwhile
		return nil
	}
	for p, o := range Must(offsets, err)[topic] {
		Check(o.Err)
		found[p] = o.At
	}
	return found
}

func (c client) DeleteGroup(id string) { Check(Must(c.admin.DeleteGroup(ctx, id)).Err) }

func relay() {
	var options []kgo.Opt
	if !Defaults {
		options = append(options, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
	}
	producer := open(options...)
	defer producer.Close()
	Relay(func(values [][]byte) []error {
		said := make([]error, len(values))
		for i, value := range values {
			producer.Produce(ctx, &kgo.Record{Topic: RelayTopic, Value: value}, func(_ *kgo.Record, err error) { said[i] = err })
			time.Sleep(100 * time.Microsecond) // so that it begins another batch
		}
		Check(producer.Flush(ctx))
		return said
	})
}

func main() {
	if RelayTopic != "" {
		relay()
		return
	}
	if Enter(client{}) {
		return
	}
	kafka := open()
	defer kafka.Close()
	Play(client{kadm.NewClient(kafka)})
}
