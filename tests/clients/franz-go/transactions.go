package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	. "writ/clients"
)

// A session adds the offsets of what it has polled by itself.
type transactor struct {
	producer *kgo.Client
	session  *kgo.GroupTransactSession
}

func (client) Transactor(id, group, source string) Transactor {
	if group == "" {
		return transactor{producer: open(kgo.TransactionalID(id))}
	}
	session := Must(kgo.NewGroupTransactSession(reach(kgo.TransactionalID(id), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(source), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...))
	return transactor{session.Client(), session}
}

func (t transactor) Begin() {
	if t.session != nil {
		Check(t.session.Begin())
	} else {
		Check(t.producer.BeginTransaction())
	}
}

func (t transactor) Send(topic string, values ...string) {
	for _, value := range values {
		Check(t.producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
	}
}

func next(poll func(context.Context, int) kgo.Fetches) *kgo.Record {
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	fetches := poll(limited, 1)
	Check(fetches.Err())
	return fetches.Records()[0]
}

func (t transactor) Take() { next(t.session.PollRecords) }

func (t transactor) End(commit bool) error {
	if t.session == nil {
		return t.producer.EndTransaction(ctx, kgo.TransactionEndTry(commit))
	}
	committed, err := t.session.End(ctx, kgo.TransactionEndTry(commit))
	if err == nil && committed != commit {
		return errors.New("aborted instead")
	}
	return err
}

func (t transactor) Close() { t.producer.Close() }

func (client) Committed(topic string, count int) (got []string) {
	consumer := open(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	for range count {
		got = append(got, string(next(consumer.PollRecords).Value))
	}
	return got
}
