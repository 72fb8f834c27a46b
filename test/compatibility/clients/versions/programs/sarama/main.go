// The steps of ../../steps.ts with sarama.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
)

func main() {
	sarama.Logger = log.New(os.Stderr, "", 0)
	config := sarama.NewConfig()
	// Old releases do not negotiate versions. By default they send requests that Kafka 4 has removed.
	config.Version = sarama.MaxVersion
	brokers, args := strings.Split(os.Args[2], ","), os.Args[3:]
	switch os.Args[1] {
	case "produce":
		produce(brokers, config, args[0], must(strconv.Atoi(args[1])), must(strconv.Atoi(args[2])))
	case "consume":
		consume(brokers, config, args[0], args[1], must(strconv.Atoi(args[2])))
	case "groups":
		groups(brokers, config)
	}
}

func produce(brokers []string, config *sarama.Config, topic string, partitions, count int) {
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer := must(sarama.NewSyncProducer(brokers, config))
	var messages []*sarama.ProducerMessage
	for i := 0; i < count; i++ {
		key, value := sarama.StringEncoder(fmt.Sprint("key-", i)), sarama.StringEncoder(fmt.Sprint("value-", i))
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Partition: int32(i % partitions), Key: key, Value: value})
	}
	check(producer.SendMessages(messages))
	check(producer.Close())
}

// printer prints records, and ends the session after the last one. The end of a session commits the marked offsets.
type printer struct {
	remaining atomic.Int64
	done      context.CancelFunc
}

func (*printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (p *printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println(message.Partition, message.Offset, string(message.Key), string(message.Value))
		session.MarkMessage(message, "")
		if p.remaining.Add(-1) == 0 {
			p.done()
		}
	}
	return nil
}

func consume(brokers []string, config *sarama.Config, topic, group string, count int) {
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	// Without a retention, old releases send OffsetCommit v1, which Kafka 4 has removed.
	config.Consumer.Offsets.Retention = 24 * time.Hour
	consumer := must(sarama.NewConsumerGroup(brokers, group, config))
	ctx, done := context.WithCancel(context.Background())
	handler := &printer{done: done}
	handler.remaining.Store(int64(count))
	for ctx.Err() == nil {
		check(consumer.Consume(ctx, []string{topic}, handler))
	}
	check(consumer.Close())
}

// groupAdmin is the part of sarama.ClusterAdmin that old releases lack. With this interface, the program compiles with them too.
type groupAdmin interface {
	ListConsumerGroups() (map[string]string, error)
	ListConsumerGroupOffsets(string, map[string][]int32) (*sarama.OffsetFetchResponse, error)
}

func groups(brokers []string, config *sarama.Config) {
	admin := must(sarama.NewClusterAdmin(brokers, config)).(groupAdmin)
	for group := range must(admin.ListConsumerGroups()) {
		fmt.Println(group)
		for topic, partitions := range must(admin.ListConsumerGroupOffsets(group, nil)).Blocks {
			for partition, committed := range partitions {
				fmt.Println(group, topic, partition, committed.Offset)
			}
		}
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
