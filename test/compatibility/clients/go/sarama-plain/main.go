// Sarama's producer with default settings, which include acks=1. test/compatibility/clients/README.md describes its input and output.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/IBM/sarama"
)

func main() {
	config := sarama.NewConfig()
	// Change only these two settings, because the test chooses the partitions and needs the acknowledgements.
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	producer, err := sarama.NewAsyncProducer(strings.Split(os.Args[1], ","), config)
	if err != nil {
		log.Fatal(err)
	}
	var printers sync.WaitGroup
	printers.Go(func() {
		for message := range producer.Successes() {
			fmt.Println(message.Value, "ok", message.Offset)
		}
	})
	printers.Go(func() {
		for failure := range producer.Errors() {
			fmt.Println(failure.Msg.Value, "failed", failure.Err)
		}
	})
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		number, value, _ := strings.Cut(input.Text(), " ")
		partition, err := strconv.Atoi(number)
		if err != nil {
			log.Fatal(err)
		}
		producer.Input() <- &sarama.ProducerMessage{Topic: os.Args[2], Partition: int32(partition), Value: sarama.StringEncoder(value)}
	}
	producer.AsyncClose()
	printers.Wait()
}
