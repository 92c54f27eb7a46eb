// share SERVERS GROUP TOPIC: a share consumer, as tests/clients/share/run describes it.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	var failed atomic.Bool
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[3]), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				failed.Store(true)
			}
		}))
	if err != nil {
		log.Fatal(err)
	}
	for ctx := context.Background(); ; {
		var accepted []string
		failed.Store(false)
		for _, job := range client.PollFetches(ctx).Records() {
			number := string(job.Value)
			if strings.HasSuffix(number, "0") && job.DeliveryCount() == 1 {
				job.Ack(kgo.AckRelease)
				continue
			}
			fmt.Println("did", number)
			job.Ack(kgo.AckAccept)
			accepted = append(accepted, number)
		}
		if client.FlushAcks(ctx) != nil || failed.Load() {
			continue
		}
		for _, number := range accepted {
			fmt.Println("confirmed", number)
		}
	}
}
