// once SERVERS: an invoice for each order, exactly once (docs/how-to/exactly-once.md).
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	log.Fatal(bill(context.Background(), strings.Split(os.Args[1], ",")))
}

func bill(ctx context.Context, servers []string) error {
	// guide: loop
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(servers...), kgo.TransactionalID("billing-1"),
		kgo.ConsumerGroup("billing"), kgo.InstanceID("billing-1"), kgo.ConsumeTopics("orders"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	defer session.Close()
	// Aborts the previous instance's open transaction.
	if _, _, err := session.Client().ProducerID(ctx); err != nil {
		return err
	}
	for {
		orders := session.PollFetches(ctx)
		if err := orders.Err(); err != nil {
			return err
		}
		if err := session.Begin(); err != nil {
			return err
		}
		var invoices []*kgo.Record
		for order := range orders.RecordsAll() {
			invoices = append(invoices, &kgo.Record{Topic: "invoices", Key: order.Key,
				Value: append([]byte("invoice for "), order.Value...)})
		}
		if err := session.ProduceSync(ctx, invoices...).FirstErr(); err != nil {
			return err
		}
		// Adds the offsets. After a rebalance it aborts instead, and reads the orders again.
		if _, err := session.End(ctx, kgo.TryCommit); err != nil {
			return err
		}
	}
	// end
}
