import { expect, test } from 'vitest';
import { type Connection, findProblems } from './problems.ts';

const now = Date.UTC(2026, 11, 22);

function connection(changes: Partial<Connection> = {}): Connection {
  return {
    broker: 1,
    clientId: 'shop',
    software: 'apache-kafka-java',
    version: '4.1.0',
    user: null,
    address: '10.0.0.7:51000',
    listener: 'PLAINTEXT',
    connectedAt: now - 20_000,
    lastRequestAt: now,
    closedAt: null,
    requests: [{ api: 'Produce', version: 9, count: 1 }],
    errors: [],
    metricCount: 0,
    ...changes,
  };
}

function errorAt(lastAt: number, error: string, api = 'Produce') {
  return { api, error, count: 2, lastAt, topic: 'orders' };
}

test('the same problem on two connections of a client is shown once', () => {
  const clients = [
    connection({ errors: [errorAt(now - 5, 'MESSAGE_TOO_LARGE')] }),
    connection({ address: '10.0.0.7:51001', broker: 2, errors: [errorAt(now, 'MESSAGE_TOO_LARGE')] }),
  ];

  expect(findProblems({ clients, refused: [] })).toMatchObject([{ title: 'The message is too large', count: 4, lastAt: now }]);
});

test('the same problem of two clients is shown once, with both clients', () => {
  const errors = [errorAt(now, 'UNKNOWN_TOPIC_OR_PARTITION', 'Metadata')];
  const clients = [connection({ errors }), connection({ clientId: 'billing', errors })];

  const [problem, ...others] = findProblems({ clients, refused: [] });

  expect(problem).toMatchObject({
    title: 'Topic orders does not exist',
    count: 4,
    clients: [{ clientId: 'shop' }, { clientId: 'billing' }],
  });
  expect(others).toEqual([]);
});

test('problems are merged only if their reasons differ in nothing but numbers', () => {
  const reasons = ['record 1 has no key', 'record 27 has no key', 'record 1 has no schema id'];
  const errors = reasons.map((message, index) => ({ ...errorAt(now - index, 'INVALID_RECORD'), message }));

  expect(findProblems({ clients: [connection({ errors })], refused: [] })).toMatchObject([
    { message: reasons[0], count: 4 },
    { message: reasons[2], count: 2 },
  ]);
});

test('a topic that a client has looked for and then created is not a problem', () => {
  const errors = [{ ...errorAt(now, 'UNKNOWN_TOPIC_OR_PARTITION', 'Metadata'), topicExists: true }];

  expect(findProblems({ clients: [connection({ errors })], refused: [] })).toEqual([]);
});

test('newest problems come first, and errors that clients handle themselves come last', () => {
  const errors = [
    errorAt(now, 'REBALANCE_IN_PROGRESS', 'Heartbeat'),
    errorAt(now - 2, 'UNKNOWN_TOPIC_OR_PARTITION'),
    errorAt(now - 1, 'TOPIC_AUTHORIZATION_FAILED'),
  ];

  expect(findProblems({ clients: [connection({ errors })], refused: [] }).map(({ error }) => error)).toEqual([
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'REBALANCE_IN_PROGRESS',
  ]);
});

test.each([
  ['MEMBER_ID_REQUIRED', 'JoinGroup'],
  ['UNSUPPORTED_VERSION', 'ApiVersions'],
])('%s in a response to %s is not a problem', (error, api) => {
  expect(findProblems({ clients: [connection({ errors: [errorAt(now, error, api)] })], refused: [] })).toEqual([]);
});

test('a client that only repeats Metadata requests is reported as probably unable to reach the advertised addresses', () => {
  const lost = connection({ requests: [{ api: 'Metadata', version: 6, count: 13 }] });
  const idle = connection({ requests: [{ api: 'Metadata', version: 6, count: 3 }], connectedAt: now - 15 * 60_000 });
  const producing = connection({ address: '10.0.0.7:51001' });

  expect(findProblems({ clients: [lost], refused: [] })).toMatchObject([{ title: 'The client probably cannot reach the brokers' }]);
  expect(findProblems({ clients: [lost, producing], refused: [] })).toEqual([]);
  expect(findProblems({ clients: [idle], refused: [] })).toEqual([]);
  const misconfigured = { ...lost, errors: [errorAt(now, 'INVALID_TOPIC_EXCEPTION', 'Metadata')] };
  expect(findProblems({ clients: [misconfigured], refused: [] })).toMatchObject([{ title: 'The topic name is not valid' }]);
});
