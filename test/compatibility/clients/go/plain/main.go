// The producers of franz-go and sarama with idempotence. The first argument names the client.
// test/compatibility/clients/README.md describes the other arguments, the input and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers, topic := strings.Split(os.Args[2], ","), os.Args[3]
	if os.Args[1] == "sarama" {
		produceWithSarama(brokers, topic)
	} else {
		produceWithFranz(brokers, topic)
	}
}

func produceWithFranz(brokers []string, topic string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		log.Fatal(err)
	}
	forEachLine(func(partition int32, value string) {
		record := &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}
		client.Produce(context.Background(), record, func(written *kgo.Record, err error) { report(value, written.Offset, err) })
	})
	client.Flush(context.Background())
}

func produceWithSarama(brokers []string, topic string) {
	config := sarama.NewConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	// sarama requires the other two settings for idempotence.
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	producer, err := sarama.NewAsyncProducer(brokers, config)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for failure := range producer.Errors() {
			report(failure.Msg.Metadata, 0, failure.Err)
		}
	}()
	go func() {
		forEachLine(func(partition int32, value string) {
			producer.Input() <- &sarama.ProducerMessage{Topic: topic, Partition: partition, Value: sarama.StringEncoder(value), Metadata: value}
		})
		producer.AsyncClose()
	}()
	for written := range producer.Successes() {
		report(written.Metadata, written.Offset, nil)
	}
}

func forEachLine(send func(partition int32, value string)) {
	for {
		var partition int32
		var value string
		if _, err := fmt.Scanln(&partition, &value); err != nil {
			return
		}
		send(partition, value)
	}
}

func report(value any, offset int64, err error) {
	if err != nil {
		fmt.Println(value, "failed", err)
	} else {
		fmt.Println(value, "ok", offset)
	}
}
