import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Program, runMainInTerminal } from '#cli/testing.ts';
import { until } from '../support/until.ts';
import { Cluster, runCommand } from './cluster.ts';

describe('consume --group with three brokers', { timeout: 120_000 }, () => {
  let cluster: Cluster;
  const programs: Program[] = [];

  beforeAll(async () => {
    cluster = await Cluster.start(3);
  }, 60_000);
  afterEach(async () => {
    for (const program of programs.splice(0)) {
      program.signal('SIGKILL');
      await program.ended;
    }
    for (const id of cluster.ids) if (!cluster.brokers.has(id)) await cluster.startBroker(id);
    await cluster.untilReady();
  });
  afterAll(() => cluster.destroy());

  function consumerArgs(topic: string, group: string, broker = 1): string[] {
    return ['consume', topic, `--bootstrap-server=${cluster.address(broker)}`, `--group=${group}`, '--format=[Offset %o] %v\\n'];
  }

  function consumer(topic: string, group: string, broker = 1): Program {
    const program = runCommand(consumerArgs(topic, group, broker));
    programs.push(program);
    return program;
  }

  async function create(topic: string, partitions: number): Promise<void> {
    expect((await cluster.post(1, '/create-topic', { topic, partitions })).status).toBe(200);
  }

  /** Writes messages that contain their partition number, because the consumer does not print the partition of a message. */
  async function write(topic: string, partitions: number, from: number, to: number, broker = 1): Promise<void> {
    for (let i = from; i < to; i++)
      for (let partition = 0; partition < partitions; partition++) {
        const { status } = await cluster.post(broker, '/produce', { topic, partition, message: `${partition}/${i}` });
        expect(status).toBe(200);
      }
  }

  const linesOf = (...members: Program[]) => members.flatMap(({ output }) => output.match(/^\[Offset \d+\] .*$/gm) ?? []);
  const expectedLines = (partitions: number, from: number, to: number) =>
    Array.from({ length: partitions }, (_, partition) =>
      Array.from({ length: to - from }, (_, i) => `[Offset ${from + i}] ${partition}/${from + i}`),
    ).flat();

  test('consume --group prints each message, and after a restart continues with the next message', async () => {
    await create('continued', 3);
    await write('continued', 3, 0, 4);

    const first = consumer('continued', 'one-by-one');
    await until(() => linesOf(first).length === 12, { details: () => first.output + first.errors });
    first.signal('SIGINT');
    expect(await first.ended).toBe(130);
    expect(linesOf(first).sort()).toEqual(expectedLines(3, 0, 4).sort());

    await write('continued', 3, 4, 6, 2);
    const second = consumer('continued', 'one-by-one', 3);
    await until(() => linesOf(second).length === 6, { details: () => second.output + second.errors });
    await write('continued', 3, 6, 7, 2);
    await until(() => linesOf(second).length >= 9, { details: () => second.output + second.errors });
    expect(linesOf(second).sort()).toEqual(expectedLines(3, 4, 7).sort());
  });

  test('when one of two consumers leaves a group, the other one gets all partitions, and no message is delivered twice (G1)', async () => {
    await create('shared', 6);
    const both = [consumer('shared', 'together', 1), consumer('shared', 'together', 2)] as const;
    const [one, two] = both;
    const details = () => both.map(({ output, errors }) => output + errors).join('\n');
    // Wait until each consumer has three partitions according to its last assignment.
    const has = (member: Program) => new Set(member.errors.split('\n').flatMap((line) => line.match(/shared-\d/g) ?? [])).size;
    await until(() => has(one) >= 3 && has(two) >= 3, { details });
    await until(
      async () => (await stateOf('together')).members.every((member: { partitions: unknown[] }) => member.partitions.length === 3),
      {
        details,
      },
    );

    await write('shared', 6, 0, 5);
    await until(() => linesOf(...both).length >= 30, { details });
    expect(linesOf(...both).sort()).toEqual(expectedLines(6, 0, 5).sort());
    expect([linesOf(one).length, linesOf(two).length]).toEqual([15, 15]);

    one.signal('SIGTERM');
    expect(await one.ended).toBe(143);
    await write('shared', 6, 5, 7);
    await until(() => linesOf(...both).length >= 42, { details });
    expect(linesOf(...both).sort()).toEqual(expectedLines(6, 0, 7).sort());
  });

  test('a group consumer continues after a crash of its bootstrap broker, a partition leader or the group coordinator (G9)', async () => {
    await create('lasting', 3);
    await write('lasting', 3, 0, 3);
    const member = consumer('lasting', 'survivors', 1);
    const details = () => member.output + member.errors;
    await until(() => linesOf(member).length >= 9, { details });

    let written = 3;
    for (const id of cluster.ids) {
      await cluster.end(id, 'SIGKILL');
      const other = (id % 3) + 1;
      await write('lasting', 3, written, written + 3, other);
      written += 3;
      await until(() => new Set(linesOf(member)).size === written * 3, { details });
      await cluster.startBroker(id);
      await cluster.untilReady();
    }
    expect([...new Set(linesOf(member))].sort()).toEqual(expectedLines(3, 0, written).sort());
    member.signal('SIGINT');
    expect(await member.ended).toBe(130);

    const next = consumer('lasting', 'survivors', 2);
    await write('lasting', 3, written, written + 1);
    await until(() => linesOf(next).length >= 3, { details: () => details() + next.output + next.errors });
    expect(linesOf(next).sort()).toEqual(expectedLines(3, written, written + 1).sort());
  });

  test('a group consumer continues when a broker hangs but keeps its connections open (G9)', async () => {
    await create('hanging', 3);
    await write('hanging', 3, 0, 2);
    const member = consumer('hanging', 'patient', 1);
    const details = () => member.output + member.errors;
    await until(() => linesOf(member).length >= 6, { details });

    // Suspend broker 1, to which the consumer connected first (--bootstrap-server). It also leads partition 0.
    const hung = cluster.brokers.get(1)!;
    hung.signal('SIGSTOP');
    try {
      await write('hanging', 3, 2, 4, 2);
      await until(() => new Set(linesOf(member)).size === 12, { details });
    } finally {
      hung.signal('SIGCONT');
    }
    await cluster.untilReady();
    await write('hanging', 3, 4, 5, 3);
    await until(() => new Set(linesOf(member)).size === 15, { details });
    expect([...new Set(linesOf(member))].sort()).toEqual(expectedLines(3, 0, 5).sort());
    member.signal('SIGINT');
    expect(await member.ended).toBe(130);
    expect((await stateOf('patient')).members).toEqual([]);
  });

  test('on a terminal, consume --group commits offsets on Ctrl-C', async () => {
    await create('typed', 1);
    await write('typed', 1, 0, 1);
    const member = runMainInTerminal(consumerArgs('typed', 'typists'));
    programs.push(member);
    await member.until('[Offset 0] 0/0');
    member.type('\u0003');

    expect(await member.ended).toBe(130);
    const { state, offsets } = await stateOf('typists');
    expect(state).toBe('Empty');
    expect(offsets).toMatchObject([{ topic: 'typed', partition: 0, currentOffset: 1, lag: 0, lagSeconds: 0 }]);
  });

  test('consume --group exits with code 3 when its topic is deleted', async () => {
    await create('deleted', 2);
    const member = consumer('deleted', 'left');
    await member.untilError('to this consumer');
    expect(await runCommand(['topic', 'delete', 'deleted', `--bootstrap-server=${cluster.address(2)}`]).ended).toBe(0);

    expect(await member.ended).toBe(3);
    expect(member.errors).toContain(`Topic deleted was deleted`);
  });

  test('consume --group exits silently and leaves the group when its output pipe is closed', async () => {
    await create('quiet', 1);
    const member = consumer('quiet', 'gone');
    await member.untilError('to this consumer');
    member.process.stdout!.destroy();
    await write('quiet', 1, 0, 3);

    expect(await member.ended).toBe(0);
    expect((await stateOf('gone')).members).toEqual([]);
  });

  async function stateOf(group: string) {
    const program = runCommand(['group', 'describe', group, '--json', `--bootstrap-server=${cluster.address(3)}`]);
    expect(await program.ended, program.errors).toBe(0);
    return JSON.parse(program.output)[0];
  }
});

describe('the HTTP API for consumer groups, with three brokers', { timeout: 120_000 }, () => {
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = await Cluster.start(3);
    expect((await cluster.post(1, '/create-topic', { topic: 'orders', partitions: 3 })).status).toBe(200);
  }, 60_000);
  afterAll(() => cluster.destroy());

  const send = async (id: number, method: 'PUT' | 'POST' | 'DELETE', path: string, body?: object) => {
    const init = { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) };
    const response = await fetch(`http://${cluster.address(id)}${path}`, init);
    return { status: response.status, body: response.status === 204 ? undefined : JSON.parse(await response.text()) };
  };
  const offsetsOf = async (id: number, group: string) => {
    const { status, body } = await cluster.get(id, `/v1/groups/${group}`);
    expect(status, body).toBe(200);
    return JSON.parse(body);
  };
  const produce = async (partition: number) => {
    const before = Date.now();
    expect((await cluster.post(1, '/produce', { topic: 'orders', partition, message: 'x' })).status).toBe(200);
    return { before, after: Date.now() };
  };
  const all = (offset: number) => ({ offsets: [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset })) });

  test('every broker returns the same HTTP response about a group, whichever broker is its coordinator', async () => {
    // Create enough groups, so that each broker is the coordinator of at least one.
    const groups = Array.from({ length: 9 }, (_, i) => `group-${i}`);
    for (const [index, group] of groups.entries())
      expect(await send((index % 3) + 1, 'PUT', `/v1/groups/${group}/offsets`, all(0))).toEqual({ status: 204 });

    const seen = await Promise.all(cluster.ids.map((id) => cluster.get(id, '/v1/groups')));
    for (const { body } of seen) expect(body).toBe(seen[0]!.body);
    const listed = JSON.parse(seen[0]!.body).groups as { group: string; coordinator: number }[];
    expect(listed.map(({ group }) => group)).toEqual(groups);
    expect(new Set(listed.map(({ coordinator }) => coordinator)).size).toBeGreaterThan(1);
    for (const group of groups) {
      const responses = await Promise.all(cluster.ids.map((id) => offsetsOf(id, group)));
      for (const one of responses) expect(one).toEqual(responses[0]);
    }
    for (const group of groups.slice(1)) expect((await send(2, 'DELETE', `/v1/groups/${group}`)).status).toBe(204);
    expect(JSON.parse((await cluster.get(3, '/v1/groups')).body).groups).toHaveLength(1);
  });

  test('the HTTP API returns the age of the first unread record as the lag in seconds', async () => {
    const first = await produce(0);
    await new Promise((resolve) => setTimeout(resolve, 400));
    const second = await produce(0);
    await new Promise((resolve) => setTimeout(resolve, 200));

    for (const [offset, written] of [first, second].entries()) {
      await send(1, 'PUT', '/v1/groups/late/offsets', { offsets: [{ topic: 'orders', partition: 0, offset }] });
      const requestedAtMs = Date.now();
      const { lag, lagSeconds } = await offsetsOf(2, 'late');
      expect(lag).toBe(2 - offset);
      // The test does not know the exact timestamps, so it checks a lower and an upper limit of the lag.
      expect(lagSeconds * 1000).toBeGreaterThanOrEqual(requestedAtMs - written.after);
      expect(lagSeconds * 1000).toBeLessThanOrEqual(Date.now() - written.before);
    }
    await send(1, 'PUT', '/v1/groups/late/offsets', { offsets: [{ topic: 'orders', partition: 0, offset: 2 }] });
    expect(await offsetsOf(3, 'late')).toMatchObject({ lag: 0, lagSeconds: 0 });
  });

  test('an offset reset over HTTP changes nothing with dryRun=true', async () => {
    await send(1, 'PUT', '/v1/groups/moved/offsets', all(0));
    const shown = await send(2, 'POST', '/v1/groups/moved/offsets/reset?dryRun=true', { topics: ['orders'], to: 'latest' });
    expect(shown).toMatchObject({
      status: 200,
      body: { dryRun: true, offsets: [{ partition: 0, currentOffset: 0, newOffset: 2 }, {}, {}] },
    });
    expect((await offsetsOf(3, 'moved')).offsets[0].currentOffset).toBe(0);

    await send(2, 'POST', '/v1/groups/moved/offsets/reset', { topics: ['orders'], to: 'latest' });
    expect((await offsetsOf(3, 'moved')).offsets[0].currentOffset).toBe(2);
    expect((await send(3, 'DELETE', '/v1/groups/moved/offsets?topic=orders&partition=0')).status).toBe(204);
    expect((await offsetsOf(1, 'moved')).offsets.map((each: { partition: number }) => each.partition)).toEqual([1, 2]);
  });

  test('the HTTP API lists the members of a group, and rejects an offset reset while it has members', async () => {
    const member = runCommand([
      'consume',
      'orders',
      `--bootstrap-server=${cluster.address(1)}`,
      '--group=busy',
      '--format=[Offset %o] %v\\n',
    ]);
    await member.until('[Offset 1] x\n');

    const { members, offsets, state } = await offsetsOf(2, 'busy');
    expect([state, members.length]).toEqual(['Stable', 1]);
    expect(offsets.map((each: { member: string }) => each.member)).toEqual(Array(3).fill(members[0].member));
    for (const refused of [
      await send(2, 'PUT', '/v1/groups/busy/offsets', all(0)),
      await send(3, 'POST', '/v1/groups/busy/offsets/reset', { topics: ['orders'], to: 'earliest' }),
      await send(1, 'DELETE', '/v1/groups/busy'),
    ]) {
      expect(refused).toMatchObject({ status: 409, body: { code: 'NON_EMPTY_GROUP' } });
      expect(refused.body.detail).toContain(members[0].member);
    }
    member.signal('SIGINT');
    expect(await member.ended).toBe(130);
    expect((await send(1, 'DELETE', '/v1/groups/busy')).status).toBe(204);
  });

  test('no committed offset is lost when the group coordinator is killed (G3)', async () => {
    await send(1, 'PUT', '/v1/groups/lasting/offsets', all(1));
    const { coordinator } = JSON.parse((await cluster.get(1, '/v1/groups/lasting')).body);
    await cluster.end(coordinator, 'SIGKILL');
    const others = cluster.ids.filter((id) => id !== coordinator);

    expect((await offsetsOf(others[0]!, 'lasting')).offsets.map((each: { currentOffset: number }) => each.currentOffset)).toEqual([
      1, 1, 1,
    ]);
    expect(await send(others[1]!, 'PUT', '/v1/groups/lasting/offsets', all(2))).toMatchObject({ status: 204 });
    const responses = await offsetsOf(others[0]!, 'lasting');
    expect(responses.coordinator).not.toBe(coordinator);
    expect(responses.offsets.map((each: { currentOffset: number }) => each.currentOffset)).toEqual([2, 2, 2]);
    await cluster.startBroker(coordinator);
    await cluster.untilReady();
  });
});
