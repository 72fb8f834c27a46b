// Writes an invoice for each order with franz-go, for the tests of `explore`. The argument selects the service:
//
//	faulty         ignores the result of a write, so the automatic commit skips a failed one
//	corrected      commits after the writes, and exits if one fails
//	commits-first  commits, and then retries the writes until they succeed, also after SIGTERM. Only a crash loses a record
//	commits-last   does the same in the right order
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	service := os.Args[1]
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("relay"),
		kgo.ConsumeTopics("orders"),
	}
	if service != "faulty" {
		options = append(options, kgo.DisableAutoCommit())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	always := context.Background()
	running, stop := signal.NotifyContext(always, syscall.SIGTERM)
	defer stop()

	// After a failed commit, Kafka delivers the records again.
	commit := func(orders []*kgo.Record) {
		if err := client.CommitRecords(always, orders...); err != nil {
			log.Print(err)
		}
	}
	write := func(order *kgo.Record) error { return client.ProduceSync(always, invoiceFor(order)).FirstErr() }
	writeWithRetries := func(orders []*kgo.Record) {
		for _, order := range orders {
			for write(order) != nil {
				time.Sleep(100 * time.Millisecond)
			}
		}
	}

	for running.Err() == nil {
		orders := client.PollFetches(running).Records()
		switch service {
		case "faulty":
			for _, order := range orders {
				client.Produce(always, invoiceFor(order), nil)
			}
		case "corrected":
			for _, order := range orders {
				if err := write(order); err != nil {
					log.Fatal(err)
				}
			}
			commit(orders)
		case "commits-first":
			commit(orders)
			writeWithRetries(orders)
		case "commits-last":
			writeWithRetries(orders)
			commit(orders)
		}
	}
	client.Flush(always)
}

func invoiceFor(order *kgo.Record) *kgo.Record {
	return &kgo.Record{Topic: "invoices", Key: order.Key, Value: append([]byte("invoice for "), order.Value...)}
}
