// early SERVERS MODE TOPIC COUNT: like links/early/produce.py, with franz-go. It commits no offsets.
package main

import (
	"context"
	"log"
	"os"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	mode, topic := os.Args[2], os.Args[3]
	count, err := strconv.Atoi(os.Args[4])
	must(err)
	options := []kgo.Opt{kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic(topic), kgo.ProducerBatchMaxBytes(512)}
	switch mode {
	case "plain":
		options = append(options, kgo.DisableIdempotentWrite())
	case "transactional":
		options = append(options, kgo.TransactionalID(topic))
	}
	client, err := kgo.NewClient(options...)
	must(err)
	defer client.Close()
	records := make([]*kgo.Record, count)
	for i := range records {
		records[i] = kgo.StringRecord(strconv.Itoa(i))
	}
	if mode == "transactional" {
		must(client.BeginTransaction())
	}
	must(client.ProduceSync(context.Background(), records...).FirstErr())
	if mode == "transactional" {
		must(client.EndTransaction(context.Background(), kgo.TryCommit))
	}
}
