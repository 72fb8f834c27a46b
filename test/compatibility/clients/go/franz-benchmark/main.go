// The client of benchmarks/end-to-end. Reads a job as JSON from standard input, and prints the result as JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"kafka-lite-cluster/test/compatibility/clients/login"
)

// The start of a run does not count, because the clients still open connections.
const rampUpSeconds = 1

type job struct {
	Login      login.Settings
	Topic      string
	Partitions int
	Values     []string
	Seconds    float64
	// Records per second. Without a rate, the job runs transactions.
	Rate                  int
	Producers             int
	RecordsPerTransaction int
}

func main() {
	var j job
	check(json.NewDecoder(os.Stdin).Decode(&j))
	ctx, cancel := context.WithTimeout(context.Background(), duration(j.Seconds)+time.Minute)
	defer cancel()
	run := j.deliver
	if j.Rate == 0 {
		run = j.transact
	}
	check(json.NewEncoder(os.Stdout).Encode(run(ctx)))
}

// deliver produces at a fixed rate. It measures from the planned send time, so that a stall also counts for the records that it holds back.
func (j job) deliver(ctx context.Context) map[string]any {
	group := fmt.Sprint(j.Topic, "-", time.Now().UnixNano())
	consumer := j.connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(j.Topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	defer consumer.Close()
	producer := j.connect()
	defer producer.Close()
	j.awaitAllPartitions(ctx, producer, consumer)

	skipped := rampUpSeconds * j.Rate
	latenciesMs := make([]float64, skipped+int(j.Seconds*float64(j.Rate)))
	start := time.Now()
	planned := func(index int) time.Time { return start.Add(duration(float64(index) / float64(j.Rate))) }
	go func() {
		for index := range latenciesMs {
			time.Sleep(time.Until(planned(index)))
			producer.Produce(ctx, j.record(index), func(_ *kgo.Record, err error) { check(err) })
		}
	}()
	for missing := len(latenciesMs); missing > 0; {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			log.Fatalf("%d records did not arrive: %v", missing, err)
		}
		for record := range fetches.RecordsAll() {
			index, err := strconv.Atoi(string(record.Key))
			check(err)
			if index < 0 {
				continue
			}
			if latenciesMs[index] != 0 {
				log.Fatalf("record %d arrived twice", index)
			}
			latenciesMs[index] = time.Since(planned(index)).Seconds() * 1000
			missing--
		}
	}
	measured := latenciesMs[skipped:]
	rate := float64(len(measured)) / time.Since(planned(skipped)).Seconds()
	check(producer.Flush(ctx))
	var worstMs []float64
	for second := range slices.Chunk(measured, j.Rate) {
		worstMs = append(worstMs, slices.Max(second))
	}
	slices.Sort(measured)
	permille := func(rank int) float64 { return measured[len(measured)*rank/1000] }
	return map[string]any{"rate": rate, "p50Ms": permille(500), "p99Ms": permille(990), "p999Ms": permille(999), "worstMs": worstMs}
}

// awaitAllPartitions sends probes until the consumer has received one from each partition.
func (j job) awaitAllPartitions(ctx context.Context, producer, consumer *kgo.Client) {
	for seen := map[int32]bool{}; len(seen) < j.Partitions; {
		check(producer.ProduceSync(ctx, j.probes(j.Partitions)...).FirstErr())
		poll, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		consumer.PollFetches(poll).EachRecord(func(record *kgo.Record) { seen[record.Partition] = true })
		cancel()
	}
}

// transact commits transactions as fast as possible.
func (j job) transact(ctx context.Context) map[string]any {
	var commits atomic.Int64
	var isOver atomic.Bool
	var started, ended sync.WaitGroup
	for index := range j.Producers {
		producer := j.connect(kgo.TransactionalID(fmt.Sprint(j.Topic, "-", index)))
		defer producer.Close()
		commit := func(records int) {
			check(producer.BeginTransaction())
			check(producer.ProduceSync(ctx, j.probes(records)...).FirstErr())
			check(producer.EndTransaction(ctx, kgo.TryCommit))
			commits.Add(1)
		}
		started.Go(func() {
			commit(j.Partitions / 4) // This many records open the connections to all brokers.
			ended.Go(func() {
				for !isOver.Load() {
					commit(j.RecordsPerTransaction)
				}
			})
		})
	}
	started.Wait()
	time.Sleep(duration(rampUpSeconds))
	start, before := time.Now(), commits.Load()
	time.Sleep(duration(j.Seconds))
	rate := float64(commits.Load()-before) / time.Since(start).Seconds()
	isOver.Store(true)
	ended.Wait()
	return map[string]any{"rate": rate}
}

func (j job) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(j.Login.Brokers...),
		kgo.DialTLSConfig(j.Login.TLS()),
		kgo.SASL(scram.Auth{User: j.Login.User, Pass: j.Login.Password}.AsSha512Mechanism()),
		kgo.ProducerBatchCompression(kgo.Lz4Compression()),
	)...)
	check(err)
	return client
}

func (j job) record(key int) *kgo.Record {
	return &kgo.Record{Topic: j.Topic, Key: []byte(strconv.Itoa(key)), Value: []byte(j.Values[rand.IntN(len(j.Values))])}
}

// probes returns records with random negative keys, which deliver does not measure.
func (j job) probes(count int) (records []*kgo.Record) {
	for range count {
		records = append(records, j.record(-1-rand.IntN(1e9)))
	}
	return records
}

func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
