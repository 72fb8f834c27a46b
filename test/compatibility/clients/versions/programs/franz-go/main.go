// The steps of ../../steps.ts with franz-go.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var ctx = context.Background()

func main() {
	brokers, args := kgo.SeedBrokers(strings.Split(os.Args[2], ",")...), os.Args[3:]
	switch os.Args[1] {
	case "produce":
		produce(brokers, args[0], must(strconv.Atoi(args[1])), must(strconv.Atoi(args[2])))
	case "consume":
		consume(brokers, args[0], args[1], must(strconv.Atoi(args[2])))
	case "groups":
		groups(brokers)
	}
}

func produce(brokers kgo.Opt, topic string, partitions, count int) {
	client := must(kgo.NewClient(brokers, kgo.RecordPartitioner(kgo.ManualPartitioner())))
	defer client.Close()
	var records []*kgo.Record
	for i := 0; i < count; i++ {
		key, value := fmt.Append(nil, "key-", i), fmt.Append(nil, "value-", i)
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Key: key, Value: value})
	}
	check(client.ProduceSync(ctx, records...).FirstErr())
}

func consume(brokers kgo.Opt, topic, group string, count int) {
	client := must(kgo.NewClient(brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit()))
	defer client.Close()
	for received := 0; received < count; {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { check(err) })
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Println(record.Partition, record.Offset, string(record.Key), string(record.Value))
			received++
		})
	}
	check(client.CommitUncommittedOffsets(ctx))
}

// groups sends the requests of the admin package kadm, which is a separate module and needs a recent client.
func groups(brokers kgo.Opt) {
	client := must(kgo.NewClient(brokers))
	defer client.Close()
	listed := must(kmsg.NewPtrListGroupsRequest().RequestWith(ctx, client))
	check(kerr.ErrorForCode(listed.ErrorCode))
	for _, group := range listed.Groups {
		fmt.Println(group.Group)
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = group.Group
		response := must(request.RequestWith(ctx, client))
		check(kerr.ErrorForCode(response.ErrorCode))
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				fmt.Println(group.Group, topic.Topic, partition.Partition, partition.Offset)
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
