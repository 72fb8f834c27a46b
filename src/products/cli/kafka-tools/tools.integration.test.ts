import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Program, runMain } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

/** The expected texts and exit codes are those of Apache Kafka 4.4's tools. */
describe("Kafka's tools with a running broker", { timeout: 60_000 }, () => {
  let broker: Program;
  let address: string;
  const argsOf = (line: string) => ['kafka-tool', ...line.split(' '), '--bootstrap-server', address];
  const tool = (line: string) => runInProcess(argsOf(line));
  const outputOf = async (line: string) => {
    const { code, output, errors } = await tool(line);
    expect(code, errors).toBe(0);
    return output;
  };

  beforeAll(async () => {
    const acls = ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users=User:ANONYMOUS'];
    broker = runMain(['broker', '--id=1', '--port=0', '--memory', '--log-level=silent', ...acls.map((setting) => `--config=${setting}`)]);
    await broker.until('running on :');
    address = `localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
  }, 60_000);
  afterAll(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
  });

  test('kafka-topics creates, alters and describes a topic', async () => {
    const create = 'kafka-topics --create --topic orders --partition 1 -replication-factor=1 --config cleanup.policy=compact,delete';

    expect(await outputOf(create)).toBe('Created topic orders.\n');
    expect(await outputOf(`${create} --if-not-exists`)).toBe('');
    expect(await tool(create)).toMatchObject({ code: 1, output: "Error while executing topic command : Topic 'orders' already exists.\n" });
    expect(await outputOf('kafka-topics --alter --topic orders --partitions 2')).toBe('');
    expect((await outputOf('kafka-topics --describe --topic orders')).replace(/TopicId: [\w-]{22}/, 'ID').split('\n')).toEqual([
      'Topic: orders\tID\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: cleanup.policy=compact,delete',
      '\tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: ',
      '\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: ',
      '',
    ]);
    expect(await outputOf('kafka-topics --describe --under-replicated-partitions')).toBe('');
  });

  test('kafka-topics deletes only topics whose whole name matches, and fails if none matches unless --if-exists is given', async () => {
    for (const name of ['tmp-1', 'tmp-2', 'tmp-12', 'x-tmp-1']) await outputOf(`kafka-topics --create --topic ${name}`);

    await outputOf('kafka-topics --delete --topic tmp-1,tmp-[2]');

    expect(await outputOf('kafka-topics --list --topic .*tmp.*')).toBe('tmp-12\nx-tmp-1\n');
    expect(await tool('kafka-topics --describe --topic tmp-1')).toMatchObject({
      code: 1,
      output: expect.stringContaining('does not exist'),
    });
    expect(await outputOf('kafka-topics --describe --topic tmp-1 --if-exists')).toBe('');
    expect(await tool('kafka-topics --delete')).toMatchObject({ code: 1, errors: expect.stringContaining('--topic is missing') });
  });

  test('kafka-configs changes the settings of a topic, and the password and quotas of a user', async () => {
    await outputOf('kafka-topics --create --topic bills --config segment.ms=9000000');
    const changes = '--add-config cleanup.policy=[delete,compact],retention.ms=7 --delete-config segment.ms';

    expect(await outputOf(`kafka-configs --alter --entity-type topics --entity-name bills ${changes}`)).toBe(
      'Completed updating config for topic bills.\n',
    );
    await outputOf('kafka-configs --alter --user bob --add-config SCRAM-SHA-512=[iterations=8192,password=x],producer_byte_rate=1024');

    expect(await outputOf('kafka-configs --describe --topic bills')).toMatch(
      /^Dynamic configs for topic bills are:\n {2}cleanup.policy=delete,compact sensitive=false .*\n {2}retention.ms=7 .*\n$/,
    );
    expect(await outputOf('kafka-configs --describe --entity-type users')).toBe(
      "Quota configs for user-principal 'bob' are producer_byte_rate=1024.0\nSCRAM credential configs for user-principal 'bob' are SCRAM-SHA-512=iterations=8192\n",
    );
  });

  test('kafka-acls adds the ACLs of a role, and treats a name that ends with * as a literal, not as a prefix', async () => {
    await outputOf('kafka-acls --add --allow-principal User:a --producer --topic x --resource-pattern-type prefixed');
    await outputOf('kafka-acls --add --deny-principal User:b --deny-host 10.0.0.1 --operation DescribeConfigs --group y*');

    expect((await outputOf('kafka-acls --list --topic x --resource-pattern-type prefixed')).match(/operation=\w+/g)?.sort()).toEqual(
      ['CREATE', 'DESCRIBE', 'WRITE'].map((name) => `operation=${name}`),
    );
    expect(await outputOf('kafka-acls --list --group y*')).toBe(
      'Current ACLs for resource `ResourcePattern(resourceType=GROUP, name=y*, patternType=LITERAL)`:\n\t(principal=User:b, host=10.0.0.1, operation=DESCRIBE_CONFIGS, permissionType=DENY)\n\n',
    );
  });

  test("unlike Kafka's tool, kafka-acls refuses an ACL that can match no topic", async () => {
    expect(await tool('kafka-acls --add --deny-principal User:b --topic y*')).toMatchObject({
      code: 1,
      errors: expect.stringContaining('Remove the *, and choose the pattern type prefixed'),
    });
  });

  test('the console producer creates its topic, and the console consumer starts at the end unless --from-beginning is given', async () => {
    const producer = runMain(argsOf('kafka-console-producer --topic news --property parse.key=true --property key.separator=:'));
    producer.type('a:1\nb:2:3\n');
    producer.endInput();
    expect(await producer.ended, producer.errors).toBe(0);
    const consume = 'kafka-console-consumer --topic news';

    expect(await outputOf(`${consume} --from-beginning --max-messages 2 --property print.key=true`)).toBe('a\t1\nb\t2:3\n');
    expect(await tool(`${consume} --timeout-ms 100`)).toEqual({ code: 0, output: '', errors: 'Processed a total of 0 messages\n' });
    expect(await outputOf(`${consume} --from-beginning --max-messages 1 --group readers`)).toBe('1\n');
    expect(await outputOf('kafka-consumer-groups --list')).toBe('readers\n');
  });

  test('kafka-consumer-groups resets all groups only with --execute, and deletes offsets and groups', async () => {
    const groups = (line: string) => outputOf(`kafka-consumer-groups ${line}`);
    const exportAll = () => groups('--reset-offsets --all-groups --all-topics --to-current --export');
    await groups('--reset-offsets --group billing --topic news --to-earliest --execute');
    const resetAll = 'kafka-consumer-groups --all-groups --all-topics --reset-offsets --to-latest';

    expect(await tool(resetAll)).toMatchObject({ code: 0, errors: expect.stringMatching(/^WARN: No action will be performed/) });
    expect(await exportAll()).toBe('billing,news,0,0\nreaders,news,0,1\n\n');
    expect((await outputOf(`${resetAll} --execute`)).split('\n')).toEqual([
      '',
      'GROUP           TOPIC           PARTITION  NEW-OFFSET',
      'billing         news            0          2',
      'readers         news            0          2',
      '',
    ]);
    expect(await exportAll()).toBe('billing,news,0,2\nreaders,news,0,2\n\n');
    expect(await groups('--delete-offsets --group billing --topic news')).toMatch(/^Request succeeded/);
    expect(await exportAll()).toBe('readers,news,0,2\n\n');
    expect(await groups('--delete --group absent --group readers')).toMatch(/'absent' could not be deleted.*successfully: 'readers'/s);
    expect(await groups('--list')).not.toContain('readers');
  });

  test('kafka-consumer-groups shifts no group if it cannot shift all of them', async () => {
    await outputOf('kafka-consumer-groups --reset-offsets --group first --topic news --to-earliest --execute');

    const { code } = await tool('kafka-consumer-groups --reset-offsets --group first --group second --topic news --shift-by 1 --execute');

    expect(code).toBe(1);
    expect(await outputOf('kafka-consumer-groups --describe --group first')).toMatch(/^first +news +0 +0 +2 +2 /m);
  });

  test.each([
    [
      'kafka-broker-api-versions',
      /^localhost:\d+ \(id: 1 rack: null isFenced: false\) -> \(\n\tProduce\(0\): \d+ to \d+ \[usable: \d+\],\n/,
    ],
    ['kafka-cluster cluster-id', /^Cluster ID: [\w-]{22}\n$/],
    ['kafka-metadata-quorum describe --status', /^ClusterId: {14}[\w-]{22}\nLeaderId: {15}1\n/],
  ])('%s prints the lines that health checks look for', async (line, expected) => {
    expect(await outputOf(line)).toMatch(expected);
  });

  test('cub kafka-ready fails if the cluster has too few brokers after the timeout', async () => {
    expect(await runInProcess(['kafka-tool', 'cub', 'kafka-ready', '-b', address, '2', '0'])).toMatchObject({
      code: 1,
      errors: 'error: cub: Expected 2 brokers, but found only 1.\n',
    });
  });

  test.each([
    [
      'kafka-topics --create --topic a --replica-assignment 1',
      '--replica-assignment is not supported in this image. See: kafka-lite-cluster topic create --help',
    ],
    ['kafka-topics --alter --topic a --config retention.ms=1', '--config without --create is not supported'],
    ['kafka-topics --create --topic a --topic b', '--topic is given more than once'],
    ['kafka-topics --de --topic a', '--de is not supported'],
    ['kafka-topics --list --delete', 'Use exactly one of --list, --create'],
    ['kafka-consumer-groups --delete --group readers --dry-run', 'Only --reset-offsets has a dry run'],
    ['kafka-log-dirs --describe', 'kafka-log-dirs is not supported in this image. See: kafka-lite-cluster topic describe --help'],
  ])('%s fails, and says why', async (line, message) => {
    expect(await tool(line)).toMatchObject({ code: 1, output: '', errors: expect.stringContaining(message) });
  });
});
