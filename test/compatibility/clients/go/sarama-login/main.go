// Logs in with sarama, writes and reads. See test/compatibility/clients/README.md.
package main

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"kafka-lite-cluster/test/compatibility/clients/login"
)

type scramClient struct {
	hash         scram.HashGeneratorFcn
	conversation *scram.ClientConversation
}

func (client *scramClient) Begin(user, password, identity string) error {
	created, err := client.hash.NewClient(user, password, identity)
	if err == nil {
		client.conversation = created.NewConversation()
	}
	return err
}

func (client *scramClient) Step(challenge string) (string, error) {
	return client.conversation.Step(challenge)
}
func (client *scramClient) Done() bool { return client.conversation.Done() }

type tokenSource string

func (source tokenSource) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(source)}, nil
}

func createConfig(settings login.Settings) *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = settings.TLS()
	config.Metadata.Retry.Max = 0
	config.Producer.Return.Successes = true
	config.Consumer.Return.Errors = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if settings.Mechanism != "" {
		config.Net.SASL.Enable = true
		config.Net.SASL.Mechanism = sarama.SASLMechanism(settings.Mechanism)
		config.Net.SASL.User = settings.User
		config.Net.SASL.Password = settings.Password
		config.Net.SASL.TokenProvider = tokenSource(settings.Token)
		hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}[settings.Mechanism]
		config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{hash: hash} }
	}
	return config
}

// reader commits the first record, and ends its session.
type reader struct{ done context.CancelFunc }

func (reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (member reader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	if message, ok := <-claim.Messages(); ok {
		session.MarkMessage(message, "")
		session.Commit()
		member.done()
	}
	return nil
}

func main() {
	settings := login.Read()
	login.Run(func(topic string) error {
		producer, err := sarama.NewSyncProducer(settings.Brokers, createConfig(settings))
		if err != nil {
			return err
		}
		defer producer.Close()
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("one")})
		return err
	}, func(topic, name string) error {
		group, err := sarama.NewConsumerGroup(settings.Brokers, name, createConfig(settings))
		if err != nil {
			return err
		}
		defer group.Close()
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		err = group.Consume(ctx, []string{topic}, reader{done: cancel})
		if err == nil && !errors.Is(ctx.Err(), context.Canceled) {
			return errors.New("no record within 20 s")
		}
		return err
	})
}
