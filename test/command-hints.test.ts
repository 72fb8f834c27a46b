import { expect, test } from 'vitest';
import { hints } from '../src/products/cli/hints.ts';
import { runInProcess } from '../src/products/cli/testing-in-process.ts';
import { commandParseError } from './support/shown-commands.ts';

test.each([
  ['topic consume payments --offset start', 'kafka-lite-cluster consume payments'],
  ['topic produce payments', 'kafka-lite-cluster produce payments'],
  ['topic trim-prefix payments --offset end', 'kafka-lite-cluster topic empty --help'],
  ['topic add-partitions payments --num 3', 'topic alter payments --partitions=TOTAL\nThe number is the new total.'],
  ['topic alter-config payments --set retention.ms=1', 'config set topic payments retention.ms=1'],
  ['topic create payments -c cleanup.policy=compact', '--config SETTING=VALUE'],
  ['group seek billing --to start', 'group reset billing'],
  ['cluster health', 'kafka-lite-cluster doctor'],
  ['cluster info', 'kafka-lite-cluster cluster status'],
  ['cluster unregister --id 4', 'kafka-lite-cluster cluster retire ID'],
  ['registry schema get orders-value', 'kafka-lite-cluster schema get orders-value'],
  ['registry subject list', 'kafka-lite-cluster schema list'],
  ['topics list', 'kafka-lite-cluster topic list'],
  ['kafka-topics', 'kafka-lite-cluster topic'],
  ['kafka-delete-records.sh --offset-json-file a.json', 'kafka-lite-cluster topic empty'],
  ['topic list --brokers localhost:9092', '--bootstrap-server'],
  ['topic list -X brokers=localhost:9092', '--bootstrap-server'],
  ['topic list -X pass=secret', '--command-config'],
  ['kafka-topics --list --zookeeper localhost:2181', 'kafka-lite-cluster topic list --bootstrap-server=HOST:PORT\nThere is no ZooKeeper.'],
  ['up --replication-factor=3', '--config default.replication.factor=3'],
  ['up --brokers=3', '--count=3\n(see --help)'],
  ['topic delete -r pay.*', 'patterns are not supported'],
])('"%s" exits with code 2 and a hint', async (typed, hint) => {
  const { code, errors } = await runInProcess(typed.split(' '));

  expect(code).toBe(2);
  expect(errors).toContain(hint);
  expect(errors).not.toMatch(/Did you mean|secret/);
});

test.each([
  ['topic alter-config ledger --set retention.ms=-1 -b a:1', 'config set topic ledger retention.ms=-1 --bootstrap-server=a:1'],
  [
    'topic alter-config ledger -ba:1 --command-config $f',
    "config set topic ledger SETTING=VALUE --bootstrap-server=a:1 --command-config='$f'",
  ],
  [
    'group seek $g --to end --topics t,u -X brokers=a:1 -X pass=secret',
    "group reset '$g' --topic=t --topic=u --to-latest --bootstrap-server=a:1",
  ],
  ['group delete --group=-g --meta a:1', 'group delete --bootstrap-server=a:1 -- -g'],
  ['topic rm orders. --brokers a:1', 'topic delete "orders." --bootstrap-server=a:1'],
  ["topic rm it's -b a:1", "topic delete 'it'\\''s' --bootstrap-server=a:1"],
  [
    'sr schema delete s --schema-version 2 --registry http://u:secret@a',
    'schema delete s --schema-version=2 --registry=http://USER:PASSWORD@a',
  ],
  ['config set broker ssl.key.password=secret', 'config set broker ID ssl.key.password=SECRET'],
  ['configs --topic t --add-config cleanup.policy=[compact,delete],a=1', 'config set topic t cleanup.policy=compact,delete a=1'],
  ['groups --reset-offsets --group g --topic t --to-latest -b a:1', 'group reset g --topic=t --to-latest --bootstrap-server=a:1'],
  ['start -b a:1', 'up'],
  ['topics --delete --topic t --dry-run', 'topic delete --help'],
  ['topic truncate t -p 0', 'topic empty --help'],
  ['acls --remove --topic t --allow-host 1.2.3.4', 'acl remove --help'],
  ['topic ls -b admin:secret@a:1', 'topic list --bootstrap-server=USER:PASSWORD@a:1'],
])('the hint for "%s" repeats the values and connection flags that the user typed, but no secret', async (typed, command) => {
  const { errors } = await runInProcess(typed.split(' '));

  expect(errors).toContain(`kafka-lite-cluster ${command}\n`);
  expect(errors).not.toContain('secret');
});

test('hints exist only for unknown commands and flags, because a valid command never shows a hint', () => {
  const typed = Object.keys(hints).map((key) => key.replaceAll(/\|\S+/g, '').replace(/^-/, 'topic list -'));

  expect(typed.filter((command) => commandParseError(`${command} x`) === undefined)).toEqual([]);
});
