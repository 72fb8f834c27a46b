import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NodeClock, nodePlatform, silentLogger } from '#platform';
import { decodeRequest, decodeRequestHeader, encodeResponse } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { type DescribeTopicPartitionsRequest, describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { KafkaServer } from '#transport';
import { type Program, runMain, runMainInTerminal } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

const runCommand = (...args: string[]) => runInProcess(args);

/**
 * Runs `doctor` in a terminal that supports colours, and returns its output. Unsets the environment variable CI, because it may disable
 * colours.
 */
async function doctorInTerminal(env: NodeJS.ProcessEnv = {}): Promise<string> {
  const program = runMainInTerminal(['doctor'], { env: { TERM: 'xterm-256color', CI: undefined, NO_COLOR: undefined, ...env } });
  await program.ended;
  return program.output;
}

describe('admin commands with a running broker', { timeout: 60_000 }, () => {
  let broker: Program;
  let server: string;

  beforeAll(async () => {
    broker = runMain(['broker', '--id=1', '--port=0', '--memory', '--log-level=silent']);
    await broker.until('running on :');
    server = `--bootstrap-server=localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
  }, 60_000);
  afterAll(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
  });

  test('the topic commands create, list, describe and delete a topic', async () => {
    expect(await runCommand('topic', 'create', 'orders', '--partitions=2', '--config', 'retention.ms=1000', server)).toEqual({
      code: 0,
      output: 'Created orders with 2 partitions and 1 replica each.\n',
      errors: '',
    });
    expect((await runCommand('topic', 'list', server)).output).toBe(
      'NAME    PARTITIONS  REPLICAS  OFFSETS  SIZE\norders  2           1         0        0 B\n',
    );
    expect((await runCommand('topic', 'list', '--names', server)).output).toBe('orders\n');
    expect((await runCommand('topic', 'list', '--names', server, '--json')).output).toBe('["orders"]\n');

    const described = await runCommand('topic', 'describe', 'orders', server);
    expect(described.output.replace(/id \S+/, 'id ID')).toBe(
      [
        'orders: 2 partitions, 1 replica each, 0 records, 0 B, id ID',
        '  PARTITION  LEADER  REPLICAS  ISR  START-OFFSET  END-OFFSET  OFFSETS  SIZE',
        '  0          1       1         1    0             0           0        0 B',
        '  1          1       1         1    0             0           0        0 B',
        '',
      ].join('\n'),
    );
    expect(JSON.parse((await runCommand('topic', 'describe', server, '--json')).output)).toMatchObject([
      {
        name: 'orders',
        partitions: [{ partition: 0, leader: 1, replicas: [1], isr: [1], elr: [], lastKnownElr: [], offlineReplicas: [] }, {}],
      },
    ]);

    expect(await runCommand('topic', 'create', 'orders', server)).toMatchObject({
      code: 1,
      errors: expect.stringContaining('TOPIC_ALREADY_EXISTS'),
    });
    expect(await runCommand('topic', 'create', 'orders', '--partitions=5', '--if-not-exists', server)).toEqual({
      code: 0,
      output: 'orders already exists.\n',
      errors: '',
    });
    expect((await runCommand('topic', 'create', 'orders', '--if-not-exists', server, '--json')).output).toBe(
      '{"name":"orders","created":false}\n',
    );
    expect(await runCommand('topic', 'describe', 'odrers', 'orders', server)).toMatchObject({
      code: 3,
      output: expect.stringContaining('orders: 2 partitions'),
      errors: 'error: Topic "odrers" does not exist. Did you mean "orders"?\n',
    });
    expect(await runCommand('topic', 'delete', 'order', server)).toMatchObject({
      code: 3,
      errors: expect.stringContaining('Did you mean "orders"?'),
    });
    expect(await runCommand('topic', 'delete', 'orders', server)).toEqual({ code: 0, output: 'Deleted orders.\n', errors: '' });
    expect(await runCommand('topic', 'list', server)).toMatchObject({ output: '', errors: 'No topics.\n' });
    expect(await runCommand('topic', 'describe', server)).toMatchObject({ output: '', errors: 'No topics.\n' });
  });

  test('`topic alter` increases the number of partitions, and rejects a smaller number and an unknown topic', async () => {
    await runCommand('topic', 'create', 'growing', '-p', '2', server);

    expect(await runCommand('topic', 'alter', 'growing', '--partitions=4', server)).toEqual({
      code: 0,
      output: 'growing has 4 partitions now (before: 2).\n',
      errors: '',
    });
    expect((await runCommand('topic', 'describe', 'growing', server)).output).toContain('growing: 4 partitions');
    expect(await runCommand('topic', 'alter', 'growing', '--partitions=3', server)).toMatchObject({
      code: 2,
      errors: expect.stringContaining('has 4 partitions; the number can only be raised'),
    });
    expect(await runCommand('topic', 'alter', 'growin', '--partitions=5', server)).toMatchObject({
      code: 3,
      errors: expect.stringContaining('Did you mean "growing"?'),
    });
    expect((await runCommand('topic', 'alter', 'growing', '--partitions=5', server, '--json')).output).toBe(
      '{"name":"growing","partitions":5}\n',
    );
    await runCommand('topic', 'delete', 'growing', server);
  });

  test.each([
    { args: ['create', 'a/b'], error: 'INVALID_TOPIC_EXCEPTION' },
    { args: ['create', 'a', '--replication-factor=3'], error: 'INVALID_REPLICATION_FACTOR' },
    { args: ['create', 'a', '--partitions=0'], error: '--partitions=0: must be an integer from 1' },
    { args: ['create', 'a', '--config=x'], error: '--config=x: not in the form name=value' },
    { args: ['create', 'a', '--config=retention.ms=soon'], error: 'or a value such as 30s, 12h, 7d' },
    { args: ['create', 'a', '--config=cleanup.policy=soon'], error: 'INVALID_CONFIG' },
  ])('`topic $args` exits with code 2 and explains the error', async ({ args, error }) => {
    expect(await runCommand('topic', ...args, server)).toMatchObject({ code: 2, output: '', errors: expect.stringContaining(error) });
  });

  test('the `config` command describes, sets and unsets topic settings, and rejects unknown setting names', async () => {
    await runCommand('topic', 'create', 'configured', server);

    expect((await runCommand('config', 'describe', 'topic', 'configured', server)).output).toBe(
      'topic configured has no overrides. Use --all to show the defaults.\n',
    );
    expect(await runCommand('config', 'set', 'topic', 'configured', 'retention.ms=1000', server)).toEqual({
      code: 0,
      output: 'Changed for topic configured: retention.ms=1000 (1 second).\n',
      errors: '',
    });
    const shown = JSON.parse((await runCommand('config', 'describe', 'topic', 'configured', server, '--json')).output);
    expect(shown).toEqual([{ name: 'retention.ms', value: '1000', source: 'topic', readOnly: false, sensitive: false }]);
    await runCommand('config', 'unset', 'topic', 'configured', 'retention.ms', server);
    expect((await runCommand('config', 'describe', 'topic', 'configured', 'retention.ms', server)).output).toMatch(
      /retention\.ms +604800000 \(7 days\) +default/,
    );
    expect(await runCommand('config', 'set', 'topic', 'configured', 'retenton.ms=1', server)).toMatchObject({
      code: 2,
      errors: expect.stringContaining('Did you mean "retention.ms"?'),
    });
    expect((await runCommand('config', 'describe', 'broker', '1', 'node.id', server)).output).toMatch(/node\.id +1 +/);
    expect(await runCommand('config', 'describe', 'broker', '9', server)).toMatchObject({
      code: 3,
      errors: 'error: Broker 9 does not exist.\n',
    });
    expect(await runCommand('config', 'describe', 'tpic', 'x', server)).toMatchObject({ code: 2 });
    await runCommand('topic', 'delete', 'configured', server);
  });

  test('doctor reports a healthy broker as ok and an unreachable cluster as failed', async () => {
    const doctor = runMain(['doctor', server]);
    expect(await doctor.ended).toBe(0);
    const { output, errors } = doctor;
    expect(errors).toBe('');
    expect(output).toMatch(/^ok {4}Broker 1: reachable at localhost:\d+$/m);
    expect(output).toMatch(/^ok {4}Controller: broker 1$/m);
    expect(output).toMatch(/^note {2}Quorum: 1 voter/m);
    expect(output).toMatch(/^ok {4}Clocks: /m);
    expect(output).toMatch(/^ok {4}Partitions: \d+, all with a leader/m);
    const byEnvironment = runMain(['doctor'], { env: { KAFKA_BOOTSTRAP_SERVERS: server.split('=')[1] } });
    expect(await byEnvironment.ended).toBe(0);
    expect(byEnvironment.output).toBe(output);
    expect(output).not.toContain('\u001b');
    // By default, only output on a terminal has colours. FORCE_COLOR and NO_COLOR override this.
    expect(await doctorInTerminal()).toContain('\u001b[32mok  \u001b[39m');
    expect(await doctorInTerminal({ NO_COLOR: '1' })).not.toContain('\u001b');
    const coloured = runMain(['doctor', '--data=not/there/yet'], { env: { NO_COLOR: undefined, FORCE_COLOR: '1' } });
    await coloured.ended;
    expect(coloured.output).toContain('\u001b[32mok  \u001b[39m');
    expect(coloured.output).toMatch(/Disk of not\/there\/yet: [\d.]+ GB free/);

    const unreachable = await runCommand('doctor', '--bootstrap-server=localhost:1', '--json');
    expect(unreachable.code).toBe(1);
    expect(JSON.parse(unreachable.output)).toMatchObject({
      healthy: false,
      findings: expect.arrayContaining([expect.objectContaining({ what: 'Cluster', level: 'fail' })]),
    });
  });

  test('`quorum describe` shows the leader and the voters', async () => {
    const text = await runCommand('quorum', 'describe', server);
    expect(text.code).toBe(0);
    expect(text.output).toMatch(/^Leader 1 in epoch \d+; 1 voter, 0 observers; committed up to offset \d+\n/);
    expect(text.output).toMatch(/\n {2}1 {5}leader {2}\d+ +0 {4}now/);

    const json = JSON.parse((await runCommand('quorum', 'describe', server, '--json')).output);
    expect(json).toMatchObject({ leader: 1, voters: [{ node: 1 }], observers: [] });
  });

  test('a command uses the first bootstrap server that responds', async () => {
    expect(await runCommand('topic', 'list', server.replace('=', '=localhost:1,'))).toMatchObject({ code: 0, errors: 'No topics.\n' });
  });
});

test('a command exits with code 4 and names the address if no broker responds', async () => {
  const { code, errors } = await runCommand('topic', 'list', '--bootstrap-server=localhost:1');

  expect(code).toBe(4);
  expect(errors).toBe(
    'error: localhost:1 does not respond: connection refused (ECONNREFUSED). Check that a broker is running at this address and that a majority of the cluster is up.\n',
  );
});

test('a command says which brokers are missing if the cluster is not formed yet', { timeout: 60_000 }, async () => {
  const broker = runMain(['broker', '--id=1', '--port=0', '--peers=localhost:1,localhost:2', '--memory', '--log-level=silent']);
  await broker.until('running on :');

  const address = `localhost:${/:(\d+)\n/.exec(broker.output)?.[1]}`;
  await fetch(`http://${address}/readyz`); // the first response is slow on a busy machine

  const { code, errors } = await runCommand('topic', 'list', `--bootstrap-server=${address}`);

  broker.signal('SIGKILL');
  await broker.ended;
  expect(code).toBe(4);
  expect(errors).toMatch(/^error: The cluster is not formed yet: it needs 2 of the 3 brokers .* no response from .*localhost:1/);
});

test.each([
  { args: ['topic', 'create'], error: "missing required argument 'name'" },
  { args: ['topic', 'lst', '--bootstrap-server=localhost:1'], error: 'Did you mean list?' },
])('the command $args exits with code 2: $error', async ({ args, error }) => {
  expect(await runCommand(...args)).toMatchObject({ code: 2, output: '', errors: expect.stringContaining(error) });
});

describe('topic describe for a cluster with offline brokers', () => {
  const places = { errorCode: 'NONE', leaderEpoch: 7, replicaNodes: [1, 2, 3] } as const;
  const partitions = [
    { ...places, partitionIndex: 0, leaderId: 1, isrNodes: [1, 2, 3], eligibleLeaderReplicas: [], lastKnownElr: [], offlineReplicas: [] },
    { ...places, partitionIndex: 1, leaderId: 2, isrNodes: [2], eligibleLeaderReplicas: [3], lastKnownElr: [], offlineReplicas: [1, 3] },
    { ...places, partitionIndex: 2, leaderId: -1, isrNodes: [], eligibleLeaderReplicas: [], lastKnownElr: [3], offlineReplicas: [1, 2, 3] },
  ];
  const topicId = 'b3JkZXJzLW9yZGVycy1vcg';

  test('`topic describe` marks unhealthy partitions, and reads all pages of DescribeTopicPartitions', async () => {
    const cursors: unknown[] = [];
    const server = await startFakeBroker({
      [metadata.key]: () => ({ brokers: [], topics: [] }),
      [describeTopicPartitions.key]: (request) => {
        cursors.push((request as DescribeTopicPartitionsRequest).cursor);
        const isFirst = cursors.length === 1;
        const page = isFirst ? partitions.slice(0, 2) : partitions.slice(2);
        return {
          topics: [{ errorCode: 'NONE', name: 'orders', topicId, partitions: page }],
          nextCursor: isFirst ? { topicName: 'orders', partitionIndex: 2 } : null,
        };
      },
    });

    const { code, output } = await runCommand('topic', 'describe', 'orders', `--bootstrap-server=localhost:${server.port}`);

    await server.close({ graceMs: 0 });
    expect(code).toBe(0);
    expect(output).toBe(
      [
        `orders: 3 partitions, 3 replicas each, id ${topicId}`,
        '  PARTITION  LEADER  REPLICAS  ISR    START-OFFSET  END-OFFSET  OFFSETS  SIZE',
        '  0          1       1,2,3     1,2,3  ?             ?           ?        ?',
        '  1          2       1,2,3     2      ?             ?           ?        ?     UNDER-REPLICATED; down: 1,3; ELR: 3',
        '  2          none    1,2,3     -      ?             ?           ?        ?     NO LEADER; UNDER-REPLICATED; down: 1,2,3; last known ELR: 3',
        '',
      ].join('\n'),
    );
    expect(cursors).toEqual([null, { topicName: 'orders', partitionIndex: 2 }]);
  });

  test('`topic describe` omits the ELR if the broker does not support DescribeTopicPartitions', async () => {
    const server = await startFakeBroker({
      [metadata.key]: () => ({
        brokers: [],
        topics: [
          {
            errorCode: 'NONE',
            name: 'orders',
            topicId,
            partitions: partitions.map(({ eligibleLeaderReplicas: _e, lastKnownElr: _l, ...partition }) => partition),
          },
        ],
      }),
    });

    const { code, output } = await runCommand('topic', 'describe', 'orders', `--bootstrap-server=localhost:${server.port}`);

    await server.close({ graceMs: 0 });
    expect(code).toBe(0);
    expect(output).toMatch(/ {2}1 +2 +1,2,3 +2 [ ?]+UNDER-REPLICATED; down: 1,3\n/);
  });

  test('while a reassignment adds a replica, `topic list` and `topic describe` do not report under-replication', async () => {
    const moving = { ...partitions[0]!, isrNodes: [1, 2] };
    const server = await startFakeBroker({
      [metadata.key]: () => ({ brokers: [], topics: [{ errorCode: 'NONE', name: 'orders', topicId, partitions: [moving] }] }),
      [listPartitionReassignments.key]: () => ({
        errorCode: 'NONE',
        errorMessage: null,
        topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2, 3], addingReplicas: [3], removingReplicas: [1] }] }],
      }),
    });

    const listed = await runCommand('topic', 'list', `--bootstrap-server=localhost:${server.port}`);
    const described = await runCommand('topic', 'describe', `--bootstrap-server=localhost:${server.port}`);

    await server.close({ graceMs: 0 });
    expect(listed.output).toMatch(/\norders +1 +2 +\? +\?\n$/);
    expect(described.output).toMatch(/2 replicas each.*\? +copying to: 3\n$/s);
  });
});

/** Starts a fake broker. `responses` contains a function for each supported API key, which returns the response to a request. */
function startFakeBroker(responses: Record<number, (request: unknown) => object>): Promise<KafkaServer> {
  const apis = [apiVersions, describeTopicPartitions, listPartitionReassignments, metadata].filter(
    ({ key }) => key === apiVersions.key || key in responses,
  );
  const clock = new NodeClock();
  const { network } = nodePlatform({ log: silentLogger });
  return KafkaServer.listen({
    network,
    clock,
    log: silentLogger,
    hosts: ['127.0.0.1', '::1'],
    port: 0,
    onHttp: (socket) => socket.destroy(),
    onRequest: (frame) => {
      const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame);
      const api = apis.find(({ key }) => key === apiKey)!;
      const known = apis.map(({ key, versions: { min, max } }) => ({ apiKey: key, minVersion: min, maxVersion: max }));
      const response =
        apiKey === apiVersions.key
          ? { errorCode: 'NONE', apiKeys: known }
          : responses[apiKey]!(decodeRequest(api, apiVersion, frame, bodyOffset));
      return encodeResponse(api, apiVersion, correlationId, response as never);
    },
  });
}
