import { expect, test } from 'vitest';
import { ownCommands } from '#cli/kafka-tools/own-commands.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import { commandParseError } from './support/shown-commands.ts';

test.each(Object.keys(ownCommands))("%s --version prints Kafka's version, without a broker", async (tool) => {
  for (const more of [[], ['--bootstrap-server', 'localhost:1']])
    expect(await runInProcess(['kafka-tool', tool, ...more, '--version'])).toEqual({ code: 0, output: '4.4.0\n', errors: '' });
});

test.each([
  ['kafka-consumer-groups --describe --group readers --members', 'group describe readers --members'],
  [
    'kafka-consumer-groups --reset-offsets --group=readers --topic orders:0 --shift-by -2 --execute',
    'group reset readers --topic=orders:0 --shift-by=-2 --execute',
  ],
  ['kafka-consumer-groups --describe --all-groups', 'group list'],
  ['kafka-get-offsets --topic orders --time -1', 'topic describe orders'],
  ['kafka-run-class kafka.tools.GetOffsetShell --topic orders', 'topic describe orders'],
  ['kafka-console-producer --topic orders --producer-property sasl.password=secret', 'produce orders'],
  ['kafka-metadata-quorum describe --replication', 'quorum describe'],
])('the Kafka tool command "%s" fails, and suggests the equivalent command "%s"', async (typed, own) => {
  const { code, errors } = await runInProcess(['kafka-tool', ...typed.split(' '), '--bootstrap-server', 'kafka:9092']);

  expect(code).toBe(1);
  expect(errors).toContain(`Use: kafka-lite-cluster ${own} --bootstrap-server=kafka:9092\n`);
  expect(commandParseError(own)).toBeUndefined();
});

test("every command that replaces one of Kafka's tools exists, with its flags", () => {
  const commands = Object.values(ownCommands).flatMap((byAction) => Object.values(byAction));

  expect(commands.flatMap((command) => commandParseError(command) ?? [])).toEqual([]);
});
