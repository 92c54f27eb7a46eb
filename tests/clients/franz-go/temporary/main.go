// temporary SERVERS NAME TOPICS PROTOCOL: the program that tests/clients/temporary/run describes.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	name, topics, ctx := os.Args[2], os.Args[3], context.Background()
	record := func(topic, value string) *kgo.Record {
		return &kgo.Record{Topic: topics + topic, Value: []byte(name + " " + value)}
	}
	options := []kgo.Opt{kgo.SeedBrokers(os.Args[1]), kgo.ClientID(name), kgo.MetadataMinAge(250 * time.Millisecond)}
	plain, err := kgo.NewClient(options...)
	check(err)
	check(plain.ProduceSync(ctx, record("-out", "plain")).FirstErr())
	options = append(options, kgo.TransactionalID(name+"-transactions"), kgo.ConsumerGroup(name), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ConsumeTopics(topics+"-old", topics+"-new"), kgo.HeartbeatInterval(500*time.Millisecond))
	if os.Args[4] == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	session, err := kgo.NewGroupTransactSession(options...)
	check(err)
	defer session.Close()
	for {
		fetches := session.PollRecords(ctx, 1)
		check(fetches.Err())
		for _, read := range fetches.Records() {
			value := string(read.Value)
			check(session.Begin())
			check(session.ProduceSync(ctx, record("-out", value), record("-copy", value)).FirstErr())
			// After a failed heartbeat, the session aborts and reads the record again.
			committed, err := session.End(ctx, kgo.TryCommit)
			check(err)
			if committed {
				fmt.Println(value)
			}
			if committed && value == "last" {
				check(session.Client().CommitRecords(ctx, read))
				return
			}
		}
	}
}
