// queues measures how many records a second a group of workers acknowledges, while a producer keeps
// them supplied. It prints one line of JSON. tests/bench/run_queues runs it.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	ahead      = 20000 // records by which the producer may lead the workers
	perPoll    = 500   // as Java's max.poll.records
	partitions = 3
	locks      = 4000 // of a partition: the most that Kafka lets a group choose
)

var (
	mode    = flag.String("mode", "kafka", "kafka, amqp, or stall: hold some records and release -waiting others")
	servers = flag.String("servers", "", "HOST:PORT,...")
	topic   = flag.String("topic", "jobs", "the topic or queue, and the name of its group")
	create  = flag.Int("create", 0, "create the topic with this many replicas")
	pids    = flag.String("pids", "", "the processes of the servers, separated by commas")
	workers = flag.Int("workers", 20, "")
	size    = flag.Int("size", 1024, "bytes of a record")
	waiting = flag.Int("waiting", 100000, "")
	warm    = flag.Duration("warm", 5*time.Second, "time that is not measured")
	span    = flag.Duration("time", 10*time.Second, "time that is measured")

	ctx                = context.Background()
	sent, done, failed atomic.Int64
	stopping           atomic.Bool
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// value is a JSON string.
func value() []byte {
	return fmt.Appendf(nil, `"%s"`, bytes.Repeat([]byte("x"), *size-2))
}

// supply calls send until the measurement has ended.
func supply(send func()) {
	for !stopping.Load() {
		if sent.Load()-done.Load() >= ahead {
			time.Sleep(time.Millisecond)
			continue
		}
		sent.Add(1)
		send()
	}
}

func kafkaClient(more ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(more, kgo.SeedBrokers(strings.Split(*servers, ",")...))...))
}

func kafkaWorker(more ...kgo.Opt) *kgo.Client {
	return kafkaClient(append([]kgo.Opt{kgo.ShareGroup(*topic), kgo.ConsumeTopics(*topic), kgo.ShareMaxRecords(perPoll),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				failed.Add(1)
			}
		})}, more...)...)
}

// kafkaProducer also prepares the topic and the group.
func kafkaProducer(more ...kgo.Opt) *kgo.Client {
	client := kafkaClient(append(more, kgo.DefaultProduceTopic(*topic), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(ahead), kgo.ProducerBatchMaxBytes(256<<10))...)
	if *create > 0 {
		request := kmsg.NewPtrCreateTopicsRequest()
		request.Topics = []kmsg.CreateTopicsRequestTopic{
			{Topic: *topic, NumPartitions: partitions, ReplicationFactor: int16(*create)}}
		must(request.RequestWith(ctx, client))
	}
	settings := map[string]string{"share.auto.offset.reset": "earliest", "share.partition.max.record.locks": fmt.Sprint(locks)}
	for name, text := range settings {
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: *topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &text}}}}
		for attempt := 1; ; attempt++ { // a cluster that has just formed may not have share groups yet
			result := must(request.RequestWith(ctx, client)).Resources[0]
			if result.ErrorCode == 0 {
				break
			}
			if attempt == 60 {
				log.Fatalf("%s: error %d", name, result.ErrorCode)
			}
			time.Sleep(500 * time.Millisecond)
		}
	}
	return client
}

func produce(client *kgo.Client, payload []byte) {
	client.Produce(ctx, &kgo.Record{Value: payload}, func(_ *kgo.Record, err error) { check(err) })
}

func runKafka() {
	producer, payload := kafkaProducer(), value()
	go supply(func() { produce(producer, payload) })
	for range *workers {
		go func(client *kgo.Client) {
			for {
				n := client.PollFetches(ctx).NumRecords()
				client.MarkAcks(kgo.AckAccept)
				check(client.FlushAcks(ctx))
				done.Add(int64(n))
			}
		}(kafkaWorker())
	}
}

// stall holds one record of each partition until standard input ends. Every second record after
// these is released, so that no two records that wait for a retry can be stored as one range.
func stall() {
	producer, payload := kafkaProducer(kgo.RecordPartitioner(kgo.RoundRobinPartitioner())), value()
	for range partitions {
		produce(producer, payload)
	}
	holder := kafkaWorker()
	for holder.BufferedFetchRecords() < partitions { // a second poll would accept those of the first
		time.Sleep(10 * time.Millisecond)
	}
	held := holder.PollFetches(ctx).Records()
	holder.PauseFetchTopics(*topic)
	go func() { // this also keeps the client from closing its connections as idle
		for range time.Tick(5 * time.Second) {
			for _, record := range held {
				record.Ack(kgo.AckRenew)
			}
			check(holder.FlushAcks(ctx))
		}
	}()
	time.Sleep(6 * time.Second) // until its waiting fetches have ended
	for range 2 * *waiting {
		produce(producer, payload)
	}
	releaser := kafkaWorker()
	for n := 0; n < 2**waiting; {
		releaser.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			record.Ack([]kgo.AckStatus{kgo.AckRelease, kgo.AckAccept}[n%2])
			n++
		})
		check(releaser.FlushAcks(ctx))
	}
	releaser.Close()
	fmt.Println(`{"stalled": true}`)
	must(io.Copy(io.Discard, os.Stdin))
}

func amqpChannel(i int) *amqp.Channel {
	all := strings.Split(*servers, ",")
	return must(must(amqp.Dial("amqp://" + all[i%len(all)])).Channel())
}

func runAMQP() {
	producer := amqpChannel(0)
	must(producer.QueueDeclare(*topic, true, false, false, false, amqp.Table{"x-queue-type": "quorum"}))
	check(producer.Confirm(false))
	message := amqp.Publishing{DeliveryMode: amqp.Persistent, Body: value()}
	go supply(func() { check(producer.PublishWithContext(ctx, "", *topic, false, false, message)) })
	for i := range *workers {
		channel := amqpChannel(i)
		check(channel.Qos(partitions*perPoll, 0, false)) // a share consumer fetches from each leader
		go func(deliveries <-chan amqp.Delivery) {
			n := 0
			for delivery := range deliveries {
				if n++; n%perPoll == 0 {
					check(delivery.Ack(true))
					done.Add(perPoll)
				}
			}
			log.Fatal("the connection has ended")
		}(must(channel.Consume(*topic, "", false, false, false, false, nil)))
	}
}

// cpu returns the CPU time that some processes have used, in seconds.
func cpu(pids string) (seconds float64) {
	for pid := range strings.FieldsFuncSeq(pids, func(r rune) bool { return r == ',' }) {
		stat := string(must(os.ReadFile("/proc/" + pid + "/stat")))
		for _, ticks := range strings.Fields(stat[strings.LastIndex(stat, ")"):])[12:14] {
			seconds += must(strconv.ParseFloat(ticks, 64)) / 100
		}
	}
	return seconds
}

func main() {
	flag.Parse()
	debug.SetGCPercent(400) // the client shares the cores with the servers
	switch *mode {
	case "stall":
		stall()
		return
	case "amqp":
		runAMQP()
	default:
		runKafka()
	}
	patience := time.Now().Add(2 * time.Minute)
	for done.Load() == 0 && time.Now().Before(patience) {
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(*warm)
	before, began, clientCPU, serverCPU := done.Load(), time.Now(), cpu("self"), cpu(*pids)
	var seconds []int64
	for last := before; time.Since(began) < *span; last += seconds[len(seconds)-1] {
		time.Sleep(time.Second)
		seconds = append(seconds, done.Load()-last)
	}
	elapsed := time.Since(began).Seconds()
	result := map[string]any{
		"rate": math.Round(float64(done.Load()-before) / elapsed), "each_second": seconds,
		"client_cores": math.Round(100*(cpu("self")-clientCPU)/elapsed) / 100,
		"server_cores": math.Round(100*(cpu(*pids)-serverCPU)/elapsed) / 100}
	stopping.Store(true)
	var unacknowledged int64
	if *mode == "amqp" {
		unacknowledged = int64(*workers * (perPoll - 1))
	}
	// A record that this process still held would be retried, and would count in a later run.
	for patience = time.Now().Add(10 * time.Second); sent.Load()-done.Load() > unacknowledged && time.Now().Before(patience); {
		time.Sleep(10 * time.Millisecond)
	}
	result["failed"] = failed.Load()
	check(json.NewEncoder(os.Stdout).Encode(result))
}
