import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';

/** Settings of both brokers, in addition to those of a test. */
const commonSettings = {
  'num.partitions': 1,
  'auto.create.topics.enable': 'true',
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.assignment.interval.ms': 0,
  'group.streams.initial.rebalance.delay.ms': 0,
  'group.streams.assignment.interval.ms': 0,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
};

/** Starts a broker of this checkout and one of Apache Kafka, both with empty directories and the same settings. Needs `thirdParty.kafkaTools`. */
export class BrokerPair {
  readonly #ours: BrokerProcesses;
  readonly #kafka: KafkaProcesses;

  private constructor(ours: BrokerProcesses, kafka: KafkaProcesses) {
    this.#ours = ours;
    this.#kafka = kafka;
  }

  static async start(additionalSettings: Readonly<Record<string, string>> = {}): Promise<BrokerPair> {
    const settings = { ...commonSettings, ...additionalSettings };
    const kafka = await KafkaProcesses.start(1, {
      heap: '384m',
      startMs: 180_000,
      properties: { ...settings, 'transaction.state.log.replication.factor': 1, 'transaction.state.log.min.isr': 1 },
    });
    try {
      const args = Object.entries(settings).flatMap(([name, value]) => ['--config', `${name}=${value}`]);
      return new BrokerPair(await BrokerProcesses.start(1, { args }), kafka);
    } catch (error) {
      await kafka.stop();
      throw error;
    }
  }

  get ports(): { readonly ours: number; readonly kafka: number } {
    return { ours: this.#ours.port(1), kafka: this.#kafka.portsOf(1).clients };
  }

  async stop(): Promise<void> {
    await Promise.all([this.#ours.stop(), this.#kafka.stop()]);
  }
}
