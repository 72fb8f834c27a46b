import { expect, test } from 'vitest';
import { clusterFindings, type InspectedCluster } from './cluster-findings.ts';

const voters = [1, 2, 3].map((id) => ({ id, lag: 0, sinceFetchMs: 0, sinceCaughtUpMs: 0 }));

const healthyCluster: InspectedCluster = {
  brokers: [{ id: 1, address: 'localhost:8080', reached: true }],
  controller: 1,
  voters: voters,
  observers: [],
  directories: [],
  clocks: [{ id: 1, skewMs: 400 }],
  certificates: [],
  mayDescribe: true,
  partitions: [
    { name: 'orders-0', leader: 1, replicas: 3, isr: 3, minIsr: 2 },
    { name: 'single-0', leader: 1, replicas: 1, isr: 1, minIsr: 2 },
  ],
};

const formatFindings = (seen: InspectedCluster) => clusterFindings(seen).map(({ what, level, seen: saw }) => `${level} ${what}: ${saw}`);

test('for a fenced broker, doctor advises to start it or to retire it', () => {
  const [finding] = clusterFindings({ ...healthyCluster, brokers: [{ id: 4, address: 'localhost:8083', reached: false }] });

  expect(finding).toMatchObject({
    what: 'Broker 4',
    level: 'fail',
    seen: expect.stringContaining('fenced'),
    advice: expect.stringContaining('kafka-lite-cluster cluster retire 4'),
  });
});

test('doctor reports each problem of an unhealthy cluster, with advice', () => {
  const unhealthy: InspectedCluster = {
    brokers: [
      { id: 1, address: 'localhost:8080', reached: true },
      { id: 2, address: 'kafka-2:9092', reached: false, reason: 'there is no such host' },
    ],
    controller: -1,
    voters: undefined,
    observers: [],
    directories: [],
    clocks: [{ id: 1, skewMs: -37_400 }],
    certificates: [],
    mayDescribe: true,
    partitions: [
      { name: 'orders-0', leader: -1, replicas: 3, isr: 0, minIsr: 2 },
      { name: 'orders-1', leader: 1, replicas: 3, isr: 1, minIsr: 2 },
      { name: 'orders-2', leader: 1, replicas: 3, isr: 2, minIsr: 2 },
      { name: 'orders-3', leader: 1, replicas: 3, isr: 3, minIsr: 2 },
      { name: 'old-0', leader: 1, replicas: 3, isr: 1, minIsr: undefined },
    ],
  };

  expect(formatFindings(unhealthy)).toEqual([
    'ok Broker 1: reachable at localhost:8080',
    'fail Broker 2: kafka-2:9092 is not reachable from this machine (there is no such host)',
    'fail Controller: none',
    "warn Clock of broker 1: 37 s behind this machine's",
    'fail Partitions without a leader: orders-0',
    'fail Partitions below min.insync.replicas: orders-1. Produce requests with acks=all fail',
    'warn Under-replicated partitions: orders-2, old-0',
  ]);
  expect(clusterFindings(unhealthy).every(({ level, advice }) => level === 'ok' || advice !== undefined)).toBe(true);
});

test('doctor reports that the user may not describe the cluster, instead of a missing controller', () => {
  const findings = formatFindings({ ...healthyCluster, mayDescribe: false, controller: -1, voters: undefined });

  expect(findings.join()).toContain('warn Permissions: this user may not describe the cluster');
  expect(findings.join()).not.toContain('Controller');
  expect(findings.join()).toContain('Topics that this user may not describe are not included');
});

test('doctor names the reason if TLS or the login of a broker fails', () => {
  const reason = 'connecting to kafka-2:9092: the certificate has expired. Renew it';
  const brokers = [{ id: 2, address: 'kafka-2:9092', reached: false, reason, isSecurityError: true }];

  expect(formatFindings({ ...healthyCluster, brokers })[0]).toBe(
    'fail Broker 2: cannot connect to kafka-2:9092: the certificate has expired. Renew it',
  );
});

test('doctor reports every check of a healthy cluster as ok', () => {
  expect(formatFindings(healthyCluster)).toEqual([
    'ok Broker 1: reachable at localhost:8080',
    'ok Controller: broker 1',
    'ok Quorum: 3 voters tolerate 1 failure',
    "ok Clocks: within 5 s of this machine's",
    'ok Partitions: 2, all with a leader and all replicas in sync',
  ]);
});

test('doctor warns about partitions with 1 replica in a cluster of 3 brokers', () => {
  const brokers = [1, 2, 3].map((id) => ({ id, address: `localhost:${8079 + id}`, reached: true }));

  expect(formatFindings({ ...healthyCluster, brokers })).toContain(
    'warn Replication factor: single with fewer than 3 replicas in a cluster of 3 brokers',
  );
});

test('doctor omits the clock check if no broker serves HTTP', () => {
  expect(formatFindings({ ...healthyCluster, clocks: [] }).join()).not.toContain('Clock');
});

test('doctor warns about an observer next to one voter, unless that voter is only a controller', () => {
  const brokers = [1, 2].map((id) => ({ id, address: `kafka-${id}:9092`, reached: true }));
  const cluster = { ...healthyCluster, brokers, voters: voters.slice(0, 1), observers: [2] };

  expect(formatFindings(cluster).join()).toContain('warn Observers');
  expect(formatFindings({ ...cluster, brokers: brokers.slice(1) }).join()).not.toContain('Observers');
});

test('doctor reports an open goal, and warns with the fix if it is blocked', () => {
  const goals = { retiring: [3], balance: true, replicationFactors: [], remainingMoves: 2, obstacles: [] };
  const obstacles = [{ kind: 'broker-down', brokerId: 2, message: 'Start broker 2.' }];

  expect(formatFindings({ ...healthyCluster, goals }).at(-1)).toBe('ok Goals: retire broker 3, balance the cluster; 2 moves left');
  expect(clusterFindings({ ...healthyCluster, goals: { ...goals, obstacles } }).at(-1)).toMatchObject({
    level: 'warn',
    advice: 'Start broker 2.',
  });
});

test.each([true, false])('doctor advises the commands for goals only if the brokers support them: %s', (supportsGoals) => {
  const running = [1, 2, 3].map((id) => ({ id, address: `kafka-${id}:9092`, reached: true, supportsGoals }));
  const findings = clusterFindings({
    ...healthyCluster,
    brokers: [...running, { id: 4, address: 'kafka-4:9092', reached: false }],
    voters: [...voters, { id: 4, lag: 0, sinceFetchMs: 60_000, sinceCaughtUpMs: 0 }],
    observers: [5],
    layout: {
      brokers: ['a', 'a', 'b'].map((rack, index) => ({ id: index + 1, rack, isRetiring: false, isAvailable: true })),
      partitions: [{ topic: 'orders', partition: 0, replicas: [1, 2], isr: [1, 2], replicationFactor: 2, bytes: 0 }],
    },
  });

  const needGoals = findings.filter((finding) => /cluster (retire|balance)|target\.voters/.test(JSON.stringify(finding)));
  expect(needGoals.map(({ what }) => what)).toEqual(
    supportsGoals ? ['Broker 4', 'Quorum', 'Voters', 'Observers', 'Replication factor', 'Racks'] : [],
  );
  expect(JSON.stringify(findings).includes('kafka-reassign-partitions.sh')).toBe(!supportsGoals);
});
