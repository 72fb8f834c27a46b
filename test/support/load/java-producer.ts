import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import type { History } from '../history/index.ts';
import { collectOutput } from '../processes.ts';
import { until } from '../until.ts';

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
    const timeouts = 'delivery.timeout.ms=600000\nmax.block.ms=600000\n';
    writeFileSync(configFile, `enable.idempotence=true\nretries=2147483647\nlinger.ms=2\n${timeouts}${settings}`);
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
   * Stops the producer after its pending requests have ended, and records its sends.
   * @returns the times of the acknowledgements, in milliseconds since 1970
   * @throws if it has exited early, or got an error that it does not retry
   */
  async stop(history: History): Promise<number[]> {
    // Wait for the first record, because the JVM may still be starting on a busy machine.
    await until(() => this.#stdout().includes('producer_send_') || this.#child.exitCode !== null, {
      forMs: 180_000,
      details: this.#stderr,
    });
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
    const acknowledged = lines.filter(({ name }) => name === 'producer_send_success');
    // The producer prints no send times. Only its numbers show the order of the sends.
    for (const { partition, offset, value } of acknowledged.toSorted((a, b) => Number(a.value) - Number(b.value)))
      history.send({ process: 'java', partition, values: [value], isOrdered: true, invokedAt: 0 }).acknowledged(offset);
    return acknowledged.map(({ timestamp }) => timestamp);
  }
}
