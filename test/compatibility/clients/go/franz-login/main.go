// Logs in with franz-go, writes and reads. See test/compatibility/clients/README.md.
package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"kafka-lite-cluster/test/compatibility/clients/login"
)

func mechanism(settings login.Settings) sasl.Mechanism {
	switch settings.Mechanism {
	case "PLAIN":
		return plain.Auth{User: settings.User, Pass: settings.Password}.AsMechanism()
	case "SCRAM-SHA-256":
		return scram.Auth{User: settings.User, Pass: settings.Password}.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		return scram.Auth{User: settings.User, Pass: settings.Password}.AsSha512Mechanism()
	default:
		return oauth.Auth{Token: settings.Token}.AsMechanism()
	}
}

func main() {
	settings := login.Read()
	common := []kgo.Opt{kgo.SeedBrokers(settings.Brokers...), kgo.DialTLSConfig(settings.TLS())}
	if settings.Mechanism != "" {
		common = append(common, kgo.SASL(mechanism(settings)))
	}
	connect := func(options ...kgo.Opt) (*kgo.Client, context.Context, func(), error) {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		client, err := kgo.NewClient(append(options, common...)...)
		if err != nil {
			return nil, ctx, cancel, err
		}
		// Without it, the client retries a failed login until the timeout.
		err = client.Ping(ctx)
		return client, ctx, func() { client.Close(); cancel() }, err
	}
	login.Run(func(topic string) error {
		client, ctx, end, err := connect()
		defer end()
		if err != nil {
			return err
		}
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("one")}).FirstErr()
	}, func(topic, group string) error {
		client, ctx, end, err := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		defer end()
		if err != nil {
			return err
		}
		for {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				return err
			}
			if records := fetches.Records(); len(records) > 0 {
				return client.CommitRecords(ctx, records...)
			}
		}
	})
}
