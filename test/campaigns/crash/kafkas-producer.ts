import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { collectOutput } from '../../support/processes.ts';
import type { ReadRecord } from './check-history.ts';

/** A record that was acknowledged to Kafka's producer, with its partition and offset. */
export interface Acknowledgement {
  readonly partition: number;
  readonly offset: bigint;
  readonly value: string;
}

/** The arguments of `java` that run a class of Apache Kafka's tools. */
export function kafkaToolArguments(className: string): string[] {
  const jvm = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];
  return [...jvm, '-cp', `${thirdParty.kafkaTools}/*`, `org.apache.kafka.tools.${className}`];
}

/**
 * Runs Kafka's idempotent Java producer (VerifiableProducer) in its own process. It numbers its records and prints each acknowledgement. It
 * keeps running while brokers are killed and restarted. Requires Apache Kafka's jar files, which `thirdParty.kafkaTools` points to.
 */
export class JavaProducer {
  readonly #child: ChildProcess;
  readonly #stdout: () => string;
  readonly #stderr: () => string;

  /** @param options.settings more client settings, as the text of a properties file */
  constructor(options: { bootstrap: string; topic: string; recordsPerSecond: number; configFile: string; settings?: string }) {
    const { bootstrap, topic, recordsPerSecond, configFile, settings = '' } = options;
    writeFileSync(configFile, `enable.idempotence=true\nretries=2147483647\ndelivery.timeout.ms=600000\nlinger.ms=2\n${settings}`);
    const args = ['--bootstrap-server', bootstrap, '--topic', topic, '--acks', '-1', '--throughput', String(recordsPerSecond)];
    this.#child = spawn('java', [...kafkaToolArguments('VerifiableProducer'), ...args, '--command-config', configFile], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#stdout = collectOutput(this.#child, 'stdout');
    this.#stderr = collectOutput(this.#child, 'stderr');
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /**
   * Stops the producer after its pending requests have ended.
   * @returns the acknowledgements, with their time in milliseconds since 1970
   * @throws if it has exited early, or got an error that it does not retry
   */
  async stop(): Promise<(Acknowledgement & { readonly timestamp: number })[]> {
    if (this.#child.exitCode !== null)
      throw new Error(
        `Kafka's producer exited before it was stopped, with ${this.#child.exitCode}\n${this.#stdout().slice(-1000)}\n${this.#stderr()}`,
      );
    this.#child.kill('SIGTERM');
    await once(this.#child, 'close');
    const lines = this.#stdout()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { name: string; partition: number; offset: number; value: string; timestamp: number });
    const failed = lines.filter(({ name }) => name === 'producer_send_error');
    if (failed.length > 0)
      throw new Error(`Kafka's producer could not send ${failed.length} records. The first error is ${JSON.stringify(failed[0])}`);
    return lines
      .filter(({ name }) => name === 'producer_send_success')
      .map(({ partition, offset, value, timestamp }) => ({ partition, offset: BigInt(offset), value, timestamp }));
  }
}

/**
 * Compares the records in a partition with those that were acknowledged to Kafka's producer. Every acknowledged record must be in the
 * log once, at its acknowledged offset. The numbers of the records must increase.
 */
export function checkAcknowledgements(partition: number, acknowledged: readonly Acknowledgement[], log: readonly ReadRecord[]): string[] {
  const problems: string[] = [];
  const values = new Map(log.map(({ offset, value }) => [offset, value]));
  for (const { offset, value } of acknowledged.filter((each) => each.partition === partition)) {
    const found = values.get(offset);
    if (found !== value)
      problems.push(`Kafka's producer got an acknowledgement for ${value} at ${partition}/${offset}, but there is ${found ?? 'nothing'}`);
  }
  for (const [index, { offset, value }] of log.entries()) {
    const before = log[index - 1];
    if (before !== undefined && Number(value) <= Number(before.value)) {
      problems.push(`Kafka's producer: ${value} at ${partition}/${offset} comes after ${before.value}`);
    }
  }
  return problems.slice(0, 100);
}
