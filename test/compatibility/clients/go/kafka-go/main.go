// Uses kafka-go with default settings. See test/campaigns/ordinary/README.md.
// The first argument chooses the API: "writer" for Writer and Reader, or "leader" for DialLeader, which uses partition 0 and no group.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/scram"

	"kafka-lite-cluster/test/compatibility/clients/login"
)

var (
	settings    = login.Read()
	dialsLeader = os.Args[1] == "leader"
	topic       = os.Args[3]
	dialer      = kafka.DefaultDialer
	background  = context.Background()
	value       = bytes.Repeat([]byte("x"), must(strconv.Atoi(os.Getenv("VALUE_BYTES"))))
)

func main() {
	if settings.User != "" {
		dialer.TLS = settings.TLS()
		dialer.SASLMechanism = must(scram.Mechanism(scram.SHA512, settings.User, settings.Password))
	}
	var numbers []int
	for _, word := range os.Args[5:] {
		numbers = append(numbers, must(strconv.Atoi(word)))
	}
	fmt.Println("loaded")
	var clients sync.WaitGroup
	for name := range strings.SplitSeq(os.Args[4], ",") {
		if os.Args[2] == "produce" {
			clients.Go(func() { produce(name, numbers[0], numbers[1:]) })
		} else {
			clients.Go(func() { consume(name, numbers[0]) })
		}
	}
	clients.Wait()
}

func produce(name string, count int, pausesMs []int) {
	send := connectProducer()
	for round, pauseMs := range pausesMs {
		time.Sleep(time.Duration(pauseMs) * time.Millisecond)
		records := make([]kafka.Message, count)
		for index := range records {
			records[index] = kafka.Message{Key: fmt.Appendf(nil, "%s/%d/%d", name, round, index), Value: value}
		}
		send(records)
	}
}

func connectProducer() func([]kafka.Message) {
	if dialsLeader {
		connection := dialLeader()
		return func(records []kafka.Message) {
			// Stay below message.max.bytes, because a connection does not split a call.
			for batch := range slices.Chunk(records, 700_000/len(value)) {
				must(connection.WriteMessages(batch...))
			}
		}
	}
	transport := &kafka.Transport{TLS: dialer.TLS, SASL: dialer.SASLMechanism}
	writer := &kafka.Writer{Addr: kafka.TCP(settings.Brokers...), Topic: topic, Transport: transport}
	return func(records []kafka.Message) { check(writer.WriteMessages(background, records...)) }
}

func consume(group string, firstRecordMs int) {
	var first sync.Once
	handle := func(record kafka.Message) {
		first.Do(func() { time.Sleep(time.Duration(firstRecordMs) * time.Millisecond) })
		fmt.Printf("%s %s\n", group, record.Key)
	}
	if dialsLeader {
		readFromLeader(handle)
	} else {
		readInGroup(group, handle)
	}
}

// A batch reads from the socket record by record, so a slow handler leaves the response unread.
func readFromLeader(handle func(kafka.Message)) {
	connection := dialLeader()
	for {
		batch := connection.ReadBatch(1, 10e6)
		for record, err := batch.ReadMessage(); err == nil; record, err = batch.ReadMessage() {
			handle(record)
		}
		check(batch.Close())
	}
}

func readInGroup(group string, handle func(kafka.Message)) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: settings.Brokers, Topic: topic, GroupID: group, Dialer: dialer})
	for {
		record := must(reader.FetchMessage(background))
		handle(record)
		if record.Offset+1 == record.HighWaterMark {
			check(reader.CommitMessages(background, record))
		}
	}
}

func dialLeader() *kafka.Conn {
	return must(dialer.DialLeader(background, "tcp", settings.Brokers[0], topic, 0))
}

func must[Result any](result Result, err error) Result {
	check(err)
	return result
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
