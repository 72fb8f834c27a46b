import { expect, test, vi } from 'vitest';
import type { Problem } from '#metadata';
import { NetworkError, NodeClock } from '#platform';
import { KafkaError } from '#protocol';
import { ClusterHealth, type ClusterHealthOptions } from './cluster-health.ts';

const damage: Problem = { kind: 'damaged-records', broker: 2, text: 'damage' };

/** The verdict of broker 1 in a cluster of two brokers. @param report what broker 2 answers */
function createHealth(report: () => Promise<Problem[]>, { voters = [] as object[], own = [] as Problem[], controllerId = 1 } = {}) {
  const clock = new NodeClock();
  const time = { skippedMs: 0 };
  const monotonic = clock.monotonic.bind(clock);
  clock.monotonic = () => monotonic() + time.skippedMs;
  const brokers = [{ id: 1 }, { id: 2 }];
  const readReport = vi.fn(report);
  const findController = vi.fn((): object => ({ state: 'found', id: controllerId }));
  const health = new ClusterHealth({
    clock,
    readReport,
    raft: { voters },
    hasGroups: () => false,
    cluster: () => ({ nodeId: 1, metadata: { brokers: { all: () => brokers, get: (id: number) => brokers[id - 1] } } }),
    status: { findController },
    local: { ofBroker: () => own, ofCluster: (silent: number[]) => silent.map((broker) => ({ kind: 'broker-down', broker })) },
  } as unknown as ClusterHealthOptions);
  const read = async (waitMs?: number) => (await health.read(waitMs)).problems;
  return { health, findController, read, readReport, brokers, time };
}

test('a broker reports the problems that only another broker knows', async () => {
  expect(await createHealth(async () => [damage]).read()).toEqual([damage]);
});

test.each([
  { error: new NetworkError('ECONNREFUSED', 'refused'), kind: 'broker-down' },
  { error: new KafkaError('INVALID_REQUEST', 'an older version has no such report'), kind: 'unknown' },
])('a broker whose health report fails counts as $kind if the error is $error.name', async ({ error, kind }) => {
  expect(await createHealth(() => Promise.reject(error)).read()).toMatchObject([{ kind, broker: 2 }]);
});

test.each([
  { voters: 'respond', report: async () => [], controllerId: 1 },
  { voters: 'are down', report: () => Promise.reject(new NetworkError('ECONNREFUSED', 'refused')), controllerId: null },
])(
  'if the other voters $voters during an election, the health check reports the controller $controllerId',
  async ({ report, controllerId }) => {
    const { health, findController } = createHealth(report, { voters: [{ id: 1 }, { id: 2 }] });
    findController.mockReturnValueOnce({ state: 'missing' });

    expect(await health.read(60_000)).toMatchObject({ controllerId });
  },
);

test('the health check also asks controller-only voters for a report', async () => {
  const { read } = createHealth(() => Promise.reject(new NetworkError('ECONNREFUSED', 'refused')), { voters: [{ id: 2 }, { id: 9 }] });

  expect(await read()).toMatchObject([{ broker: 2 }, { broker: 9 }]);
});

test("a health probe does not wait for a hung broker, and the next probe uses that broker's late report", async () => {
  const answer = Promise.withResolvers<Problem[]>();
  const { read, readReport } = createHealth(() => answer.promise);

  expect(await read(1)).toMatchObject([{ kind: 'unknown', broker: 2 }]);
  answer.resolve([damage]);

  expect(await read()).toEqual([damage]);
  expect(readReport).toHaveBeenCalledTimes(1);
});

test("a broker's health report is cached for one second, unless that broker has restarted", async () => {
  const { read, readReport, brokers, time } = createHealth(async () => []);

  await Promise.all(Array.from({ length: 100 }, () => read()));
  expect(readReport).toHaveBeenCalledTimes(1);
  time.skippedMs += 1_000;
  await read();
  expect(readReport).toHaveBeenCalledTimes(2);
  brokers[1] = { ...brokers[1]! };
  await read();
  expect(readReport).toHaveBeenCalledTimes(3);
});

test('an expired report is not used when a broker stops responding', async () => {
  const { read, readReport, time } = createHealth(async () => []);
  await read();
  readReport.mockReturnValue(new Promise(() => {}));

  time.skippedMs += 600_000;

  expect(await read(1)).toMatchObject([{ kind: 'unknown', broker: 2 }]);
});

test('if several brokers report the same problem, the description from the controller is used', async () => {
  const stale = (text: string): Problem[] => [{ kind: 'backup-stale', text }];

  expect(await createHealth(async () => stale('the bucket is down'), { own: stale('behind'), controllerId: 2 }).read()).toEqual(
    stale('the bucket is down'),
  );
});
