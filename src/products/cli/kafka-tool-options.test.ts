import { expect, test } from 'vitest';
import { translateKafkaOptions } from './kafka-tool-options.ts';
import { runInProcess } from './testing-in-process.ts';

test.each([
  ['consume orders --from-beginning --max-messages 5', 'consume orders --count 5'],
  ['consume orders --max-messages=5', 'consume orders --count=5'],
  ['topic create orders --replicas=3', 'topic create orders --replication-factor=3'],
  ['consume orders -- --from-beginning', 'consume orders -- --from-beginning'],
  ['produce --broker-list localhost:1 --topic orders', 'produce --bootstrap-server localhost:1 --topic orders'],
  ['topic list --from-beginning', 'topic list --from-beginning'],
])('the Kafka tool options in "%s" are translated to "%s"', (typed, read) => {
  expect(translateKafkaOptions(typed.split(' ')).join(' ')).toBe(read);
});

test.each([
  ['topic --list', 'kafka-lite-cluster topic list'],
  ['topics --list --bootstrap-server localhost:1', 'kafka-lite-cluster topic list'],
  ['kafka-topics.sh --create --topic orders --partitions 3', 'kafka-lite-cluster topic create orders --partitions=3'],
  ['topic create --topic orders', 'without --topic: kafka-lite-cluster topic create orders'],
  ['topic --alter --topic orders --partitions 6', 'kafka-lite-cluster topic alter orders --partitions=6'],
  ['consumer-groups --describe --group readers', 'kafka-lite-cluster group describe readers'],
  ['group --reset-offsets --group readers --to-earliest', 'kafka-lite-cluster group reset readers'],
  [
    'config set broker num.partitions=7',
    'the name of the broker is missing (its id, or "default" for all brokers). Use: kafka-lite-cluster config set broker ID num.partitions=7',
  ],
  ['config set topic retention.ms=7', 'the name of the topic is missing. Use: kafka-lite-cluster config set topic NAME retention.ms=7'],
  ['config set orders retention.ms=7', 'For a topic, use: kafka-lite-cluster config set topic orders retention.ms=7'],
  ['config describe orders', 'For a topic, use: kafka-lite-cluster config describe topic orders'],
  ['config describe topic', "missing required argument 'name'"],
  ['config unset broker num.partitions', 'the name of the broker is missing'],
  [
    'configs --alter --entity-type topics --entity-name orders --add-config retention.ms=7,cleanup.policy=delete',
    'kafka-lite-cluster config set topic orders retention.ms=7 cleanup.policy=delete',
  ],
  ['config --describe --entity-type brokers --entity-default', 'kafka-lite-cluster config describe broker default'],
  ['consume orders --property print.key=true', "consume orders --format='%k=%v\\n'"],
  ['tail orders -f', 'tail waits for new records without -f'],
  ['tail -f orders', 'tail waits for new records without -f'],
  ['tail orders --from-beginning', 'use "consume"'],
  ['produce orders --property parse.key=true', 'produce orders --key-separator=SEPARATOR'],
  ['produce orders paid', 'echo VALUE | kafka-lite-cluster produce orders'],
  ['consume orders -n 10', 'consume orders --count=10'],
  ['console-consumer --topic orders --from-beginning', 'Use: kafka-lite-cluster consume'],
  ['-C -b localhost:1 -t orders', 'Use: kafka-lite-cluster consume'],
  ['-L -b localhost:1', 'kafka-lite-cluster topic describe'],
  ['topic copy orders', 'Cannot copy orders onto itself'],
  ['topic copy orders orders', 'Add a new name, as in "kafka-lite-cluster topic copy orders NEW_NAME"'],
])('the command "%s" exits with code 2 and suggests a correct command', async (typed, message) => {
  const { code, errors } = await runInProcess(typed.split(' '));

  expect(code).toBe(2);
  expect(errors).toContain(message);
});

test("an unknown option gets no suggestion if Kafka's tools do not have it either", async () => {
  const { errors } = await runInProcess(['topic', 'list', '--nothing']);

  expect(errors).toBe("error: unknown option '--nothing'\n(see --help)\n");
});
