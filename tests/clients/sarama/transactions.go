package main

import (
	"time"

	"github.com/IBM/sarama"
	. "writ/clients"
)

type transactor struct {
	sarama.SyncProducer
	group  string
	source *reader
}

type reader struct {
	sarama.Consumer
	partition sarama.PartitionConsumer
}

func readCommitted(topic string) *reader {
	conf := config()
	conf.Consumer.IsolationLevel = sarama.ReadCommitted
	consumer := Must(sarama.NewConsumer(Bootstrap, conf))
	return &reader{consumer, Must(consumer.ConsumePartition(topic, 0, sarama.OffsetOldest))}
}

func (r *reader) next() *sarama.ConsumerMessage {
	select {
	case m := <-r.partition.Messages():
		return m
	case <-time.After(15 * time.Second):
		panic("nothing came in 15 s")
	}
}

func (r *reader) close() {
	r.partition.Close()
	r.Close()
}

func (client) Transactor(id, group, source string) Transactor {
	conf := config()
	conf.Producer.Idempotent, conf.Net.MaxOpenRequests, conf.Producer.Transaction.ID = true, 1, id
	t := transactor{SyncProducer: Must(sarama.NewSyncProducer(Bootstrap, conf)), group: group}
	if group != "" {
		t.source = readCommitted(source)
	}
	return t
}

func (t transactor) Begin() { Check(t.BeginTxn()) }

func (t transactor) Send(topic string, values ...string) {
	for _, value := range values {
		_, _, err := t.SendMessage(message(topic, Record{Value: []byte(value)}, 0))
		Check(err)
	}
}

func (t transactor) Take() { Check(t.AddMessageToTxn(t.source.next(), t.group, nil)) }

func (t transactor) End(commit bool) error {
	if commit {
		return t.CommitTxn()
	}
	return t.AbortTxn()
}

func (t transactor) Close() {
	t.SyncProducer.Close()
	if t.source != nil {
		t.source.close()
	}
}

func (client) Committed(topic string, count int) (got []string) {
	r := readCommitted(topic)
	defer r.close()
	for range count {
		got = append(got, string(r.next().Value))
	}
	return got
}
