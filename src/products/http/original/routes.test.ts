import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { NetworkError, silentLogger, sleep } from '#platform';
import { buildRecordBatch, KafkaError } from '#protocol';
import { createHttpListener } from '../server/listener.ts';
import { currentBackend, FakeBackend } from '../testing.ts';

let backend: FakeBackend;
const clock = new TickClock();
clock.speed = 10;
const listener = createHttpListener({
  backend: currentBackend(() => backend),
  clock,
  log: silentLogger,
  readyWaitMs: 10,
  retryTimeouts: { leaderMs: 120, outcomeMs: 240 },
});

beforeEach(() => {
  backend = new FakeBackend();
  backend.clock = clock;
});
afterAll(() => listener.close({ graceMs: 0 }));

async function post(url: string, payload: string | Buffer | object, headers: Record<string, string> = {}) {
  const body = typeof payload === 'object' && !Buffer.isBuffer(payload) ? JSON.stringify(payload) : payload;
  return listener.inject({ method: 'POST', url, payload: body, headers });
}

describe('HTTP requests for a topic that a Kafka client is creating', () => {
  test.each([
    { route: 'POST /produce', status: 200, send: () => post('/produce', { topic: 'new', partition: 0, message: 'x' }) },
    { route: 'GET /consume', status: 204, send: () => listener.inject('/consume?topic=new&partition=0&offset=0') },
  ])('$route waits until the topic exists, if a Kafka client is creating it', async ({ status, send }) => {
    backend.intercept = ({ api }) => {
      if (api === 'Metadata') backend.addTopic('new', 1);
    };

    expect((await send()).statusCode).toBe(status);
  });

  test('POST /produce returns a retriable 503 if a Kafka client takes too long to create the topic', async () => {
    backend.intercept = () => ({ topics: [{ name: 'new', errorCode: 'LEADER_NOT_AVAILABLE', partitions: [] }] });

    const response = await post('/produce', { topic: 'new', partition: 0, message: 'x' });

    expect([response.statusCode, response.json().code]).toEqual([503, 'LEADER_NOT_AVAILABLE']);
  });
});

describe('POST /create-topic', () => {
  test('POST /create-topic creates a topic and returns exactly {"status":"created"}', async () => {
    const response = await post('/create-topic', { topic: 'test', partitions: 3 });

    expect([response.statusCode, response.body]).toEqual([200, '{"status":"created"}']);
    expect(backend.metadata.topics.byName('test')?.partitions).toHaveLength(3);
  });

  test('POST /create-topic sends CreateTopics to the controller with the default replication factor', async () => {
    await post('/create-topic', { topic: 'test', partitions: 3 });

    expect(backend.sent).toMatchObject([{ api: 'CreateTopics', to: 'controller', request: { topics: [{ replicationFactor: -1 }] } }]);
  });

  test('POST /create-topic returns 409 for an existing topic and does not change it', async () => {
    backend.addTopic('test', 3);

    const response = await post('/create-topic', { topic: 'test', partitions: 5 });

    expect(response.statusCode).toBe(409);
    expect(backend.metadata.topics.byName('test')?.partitions).toHaveLength(3);
  });

  test.each([
    { body: { topic: '', partitions: 1 }, because: 'the name is empty' },
    { body: { topic: 'a/b', partitions: 1 }, because: 'the name has an invalid character' },
    { body: { topic: 'a', partitions: 0 }, because: 'partitions is zero' },
    { body: { topic: 'a', partitions: -1 }, because: 'partitions is negative' },
    { body: { topic: 'a', partitions: 1.5 }, because: 'partitions is a fraction' },
    { body: { topic: 'a', partitions: '1' }, because: 'partitions is a string' },
    { body: { topic: 'a', partitions: 2 ** 31 }, because: 'partitions is too large' },
    { body: { topic: 'a' }, because: 'partitions is missing' },
    { body: { partitions: 1 }, because: 'topic is missing' },
    { body: { topic: 7, partitions: 1 }, because: 'the name is a number' },
  ])('POST /create-topic returns 400 if $because', async ({ body }) => {
    const response = await post('/create-topic', body);

    expect(response.statusCode).toBe(400);
    expect(response.json().error).toMatch(/\.$/);
  });

  test('POST /create-topic finds the new controller and retries after NOT_CONTROLLER', async () => {
    let requests = 0;
    backend.intercept = () =>
      requests++ === 0 ? { topics: [{ name: 'test', errorCode: 'NOT_CONTROLLER', errorMessage: null }] } : undefined;

    const response = await post('/create-topic', { topic: 'test', partitions: 1 });

    expect([response.statusCode, requests]).toEqual([200, 2]);
  });

  test('POST /create-topic retries with the new controller if the connection breaks', async () => {
    backend.intercept = () => {
      backend.intercept = undefined;
      throw new NetworkError('ECONNRESET', 'reset');
    };

    expect((await post('/create-topic', { topic: 'test', partitions: 1 })).body).toBe('{"status":"created"}');
    expect(backend.sent).toHaveLength(2);
  });

  test('POST /create-topic retries with the new controller if the old controller hangs for the whole retry timeout', async () => {
    backend.intercept = async () => {
      backend.intercept = undefined;
      await sleep(backend.clock, 150);
      throw new NetworkError('ECONNRESET', 'reset');
    };

    expect((await post('/create-topic', { topic: 'test', partitions: 1 })).body).toBe('{"status":"created"}');
  });

  test('POST /create-topic retries with the new controller if the old controller loses leadership during the request', async () => {
    backend.intercept = ({ api }) => {
      if (api !== 'CreateTopics') return undefined;
      backend.intercept = undefined;
      backend.addTopic('test', 2);
      return { topics: [{ name: 'test', errorCode: 'REQUEST_TIMED_OUT', errorMessage: 'the controller lost leadership' }] };
    };

    expect((await post('/create-topic', { topic: 'test', partitions: 2 })).body).toBe('{"status":"created"}');
  });

  test('POST /create-topic succeeds despite a lost response if all live brokers have the topic with the right partition count', async () => {
    let staleResponses = 2;
    backend.down = [2];
    backend.intercept = ({ api, to }) => {
      if (api === 'Metadata')
        return to === 3 && staleResponses-- > 0 ? { topics: [{ errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', partitions: [] }] } : undefined;
      if (backend.metadata.topics.byName('test') !== undefined) return undefined;
      backend.addTopic('test', 4);
      throw new NetworkError('ECONNRESET', 'reset');
    };

    expect((await post('/create-topic', { topic: 'test', partitions: 4 })).body).toBe('{"status":"created"}');
    expect(staleResponses).toBe(-1);
    expect(backend.sent.map(({ to }) => to)).not.toContain(2);
  });

  test('POST /create-topic fails after a lost connection if the topic existed before or has a different partition count', async () => {
    backend.intercept = () => {
      backend.intercept = undefined;
      backend.addTopic('test', 1);
      throw new NetworkError('ECONNRESET', 'reset');
    };
    const differentCount = await post('/create-topic', { topic: 'test', partitions: 2 });
    backend.intercept = () => {
      backend.intercept = undefined;
      throw new NetworkError('ECONNRESET', 'reset');
    };
    const existing = await post('/create-topic', { topic: 'test', partitions: 1 });

    expect([differentCount.statusCode, differentCount.json().code]).toEqual([504, 'OUTCOME_UNKNOWN']);
    expect(differentCount.json().error).toContain('"test" exists now');
    expect(existing.statusCode).toBe(409);
  });

  test('POST /create-topic returns 504 if the connection to the controller breaks on each attempt', async () => {
    backend.intercept = () => {
      throw new NetworkError('ECONNRESET', 'reset');
    };

    const response = await post('/create-topic', { topic: 'test', partitions: 1 });

    expect([response.statusCode, response.json().code]).toEqual([504, 'OUTCOME_UNKNOWN']);
  });

  test('POST /create-topic accepts __proto__ as a topic name', async () => {
    expect((await post('/create-topic', { topic: '__proto__', partitions: 1 })).statusCode).toBe(200);
    expect((await post('/produce', { topic: '__proto__', partition: 0, message: 'x' })).body).toBe('{"offset":0}');
    expect((await listener.inject('/metadata')).body).toBe(
      '{"topic_partitions":{"__proto__":[{"partition":0,"broker":"localhost:8080"}]}}',
    );
  });
});

describe('GET /list-topics and GET /metadata', () => {
  test('GET /list-topics and GET /metadata return empty lists for a cluster without topics', async () => {
    expect((await listener.inject('/list-topics')).body).toBe('{"topics":[]}');
    expect((await listener.inject('/metadata')).body).toBe('{"topic_partitions":{}}');
  });

  test('GET /list-topics returns sorted names without internal topics', async () => {
    for (const name of ['b', 'a', '__consumer_offsets', '10', '9']) backend.addTopic(name, 1);

    expect((await listener.inject('/list-topics')).body).toBe('{"topics":["10","9","a","b"]}');
  });

  test('GET /metadata returns the leader of each partition as host:port', async () => {
    backend.addTopic('test', 3);

    expect((await listener.inject('/metadata')).body).toBe(
      '{"topic_partitions":{"test":[{"partition":0,"broker":"localhost:8080"},{"partition":1,"broker":"localhost:8081"},{"partition":2,"broker":"localhost:8082"}]}}',
    );
  });

  test('GET /metadata returns the address of the first replica if a partition has no leader', async () => {
    backend.addTopic('test', 2);
    backend.moveLeader('test', 1, -1);

    expect((await listener.inject('/metadata')).json().topic_partitions.test[1]).toEqual({ partition: 1, broker: 'localhost:8081' });
  });
});

describe('POST /produce', () => {
  beforeEach(() => {
    backend.addTopic('test', 3);
  });

  test('POST /produce returns the offset, which starts at 0 in each partition', async () => {
    expect((await post('/produce', { topic: 'test', partition: 1, message: 'Hello' })).body).toBe('{"offset":0}');
    expect((await post('/produce', { topic: 'test', partition: 1, message: 'again' })).body).toBe('{"offset":1}');
    expect((await post('/produce', { topic: 'test', partition: 0, message: 'Hello' })).body).toBe('{"offset":0}');
  });

  test('POST /produce sends a Produce request with acks=all to the leader', async () => {
    await post('/produce', { topic: 'test', partition: 2, message: 'Hello' });

    expect(backend.sent).toMatchObject([{ api: 'Produce', to: 3, request: { acks: -1, transactionalId: null } }]);
  });

  test('POST /produce writes to the local log if this broker leads the partition', async () => {
    await post('/produce', { topic: 'test', partition: 0, message: 'Hello' });

    expect(backend.sent[0]?.to).toBe(1);
  });

  test.each([
    { body: { topic: 'nope', partition: 0, message: 'x' }, target: 'an unknown topic' },
    { body: { topic: 'test', partition: 3, message: 'x' }, target: 'an unknown partition' },
    { body: { topic: 'test', partition: -1, message: 'x' }, target: 'a negative partition' },
  ])('POST /produce returns 404 for $target', async ({ body }) => {
    expect((await post('/produce', body)).statusCode).toBe(404);
  });

  test.each([
    { body: '', error: 'empty' },
    { body: 'topic=test', error: 'not JSON' },
    { body: '{"topic":"test"', error: 'not JSON' },
    { body: '[]', error: 'an array' },
    { body: 'null', error: 'null' },
    { body: '"x"', error: 'a string' },
    { body: '{"topic":"test","partition":"0","message":"x"}', error: '"partition" must be an integer, not a string' },
    { body: '{"topic":"test","partition":0.5,"message":"x"}', error: '"partition" must be an integer, not 0.5' },
    { body: '{"topic":"test","partition":9007199254740993,"message":"x"}', error: '"partition" is above 2^53 - 1' },
    { body: '{"topic":"test","partition":0}', error: '"message" is missing' },
    { body: '{"topic":"test","partition":0,"message":null}', error: '"message" must be a string, not null' },
    { body: '{"topic":"test","partition":0,"message":{"a":1}}', error: '"message" must be a string, not an object' },
    { body: '{"topic":"test","partition":0,"message":"\\ud800"}', error: 'surrogate' },
    { body: `{"topic":"test","partition":0,"message":"x","deep":${'['.repeat(40)}${']'.repeat(40)}}`, error: '32 levels' },
  ])('POST /produce returns 400 for the body $body', async ({ body, error }) => {
    const response = await post('/produce', body);

    expect(response.statusCode).toBe(400);
    expect(response.json().error).toContain(error);
  });

  test('POST /produce returns 400 if the body is not UTF-8', async () => {
    const response = await post('/produce', Buffer.from('{"topic":"test","partition":0,"message":"\xff"}', 'latin1'));

    expect(response.statusCode).toBe(400);
  });

  test('POST /produce returns 413 if the body exceeds the size limit', async () => {
    const response = await post('/produce', { topic: 'test', partition: 0, message: 'x'.repeat(5 * 1024 * 1024) });

    expect([response.statusCode, response.json().code]).toEqual([413, 'MESSAGE_TOO_LARGE']);
  });

  test.each(['', 'application/json', 'text/plain', 'application/x-www-form-urlencoded', 'application/octet-stream'])(
    'POST /produce accepts JSON with the content type "%s"',
    async (contentType) => {
      const headers: Record<string, string> = contentType === '' ? {} : { 'content-type': contentType };

      expect((await post('/produce', '{"topic":"test","partition":0,"message":"x"}', headers)).body).toBe('{"offset":0}');
    },
  );

  test.each([
    { text: '', content: 'an empty message' },
    { text: '0', content: 'a message with a single digit' },
    { text: 'grüße, 世界 🎉', content: 'a message with non-ASCII characters' },
    { text: 'a\u0000b\n"c"\\', content: 'a message with characters that JSON escapes' },
    { text: ' '.repeat(200_000), content: 'a message of 200,000 characters' },
  ])('POST /produce stores $content without changes', async ({ text }) => {
    await post('/produce', { topic: 'test', partition: 0, message: text });

    const response = await listener.inject('/consume?topic=test&partition=0&offset=0');

    expect(response.json()).toEqual({ offset: 0, message: text });
  });

  test('POST /produce ignores unknown keys in the JSON body', async () => {
    expect((await post('/produce', { topic: 'test', partition: 0, message: 'x', key: 'k', nested: { a: [1] } })).statusCode).toBe(200);
  });

  test('POST /produce batches messages that arrive during a write and keeps their order', async () => {
    const messages = Array.from({ length: 50 }, (_, i) => `message ${i}`);
    backend.intercept = ({ api }) => (api === 'Produce' ? sleep(backend.clock, 10) : undefined);

    const responses = await Promise.all(messages.map((message) => post('/produce', { topic: 'test', partition: 0, message })));

    const stored = await Promise.all(messages.map((_, i) => listener.inject(`/consume?topic=test&partition=0&offset=${i}`)));
    expect(responses.map((response) => response.json().offset).toSorted((a, b) => a - b)).toEqual(messages.map((_, i) => i));
    expect(responses.map((response) => stored[response.json().offset]?.json().message)).toEqual(messages);
    expect(backend.sent.filter(({ api }) => api === 'Produce').length).toBeLessThan(messages.length / 2);
  });

  test('POST /produce writes messages one by one if their batch is too large', async () => {
    backend.intercept = async ({ api, request }) => {
      if (api !== 'Produce') return undefined;
      await Promise.resolve();
      const records = (request as { topicData: [{ partitionData: [{ records: Buffer }] }] }).topicData[0].partitionData[0].records;
      const tooLarge = records.length > 200;
      return tooLarge
        ? { responses: [{ partitionResponses: [{ index: 0, errorCode: 'MESSAGE_TOO_LARGE', errorMessage: null }] }] }
        : undefined;
    };

    const produced = ['a', 'b', 'c'].map((letter) => post('/produce', { topic: 'test', partition: 0, message: letter.repeat(100) }));
    const large = post('/produce', { topic: 'test', partition: 0, message: 'x'.repeat(300) });

    expect((await Promise.all(produced)).map(({ statusCode }) => statusCode)).toEqual([200, 200, 200]);
    expect((await large).statusCode).toBe(413);
  });

  test('POST /produce returns 503 if the leader is down', async () => {
    backend.intercept = () => {
      throw new NetworkError('ECONNREFUSED', 'refused');
    };

    const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });

    expect([response.statusCode, response.headers['retry-after']]).toEqual([503, '1']);
    expect(response.json().error).toContain('localhost:8081');
  });

  test('POST /produce returns 503 if the partition has no leader', async () => {
    backend.moveLeader('test', 1, -1);
    backend.down = [2];

    const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });
    expect([response.statusCode, response.json().error]).toEqual([
      503,
      'Partition test-1 has no leader: broker 2, which holds its only replica, is down. Nothing was changed; retry later. `kafka-lite-cluster topic recover` shows how to bring the partition back.',
    ]);
  });

  test('POST /produce explains that the only replica is lost if broker 2 has restarted with another data directory', async () => {
    backend.moveLeader('test', 1, -1);
    backend.brokersWithNewDirectory = [2];

    const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });
    expect(response.statusCode).toBe(503);
    expect(response.json().error).toContain(
      'broker 2, which holds its only replica, restarted without the data directory that contains it',
    );
  });

  test('POST /produce lists the brokers that are down if the partition has too few in-sync replicas', async () => {
    backend.addTopic('wide', 1, 3);
    backend.minInsync = 2;
    backend.down = [2, 3];
    backend.moveLeader('wide', 0, 1, [1]);
    backend.intercept = () => ({
      responses: [{ partitionResponses: [{ index: 0, errorCode: 'NOT_ENOUGH_REPLICAS', errorMessage: null }] }],
    });

    const response = await post('/produce', { topic: 'wide', partition: 0, message: 'x' });

    expect([response.statusCode, response.headers['retry-after'], response.json()]).toEqual([
      503,
      '1',
      {
        error:
          'Partition wide-0 has too few replicas in sync: brokers 2 and 3 are down; 1 of its 3 replicas is in sync, and 2 are needed to write. Nothing was changed; retry later.',
        code: 'NOT_ENOUGH_REPLICAS',
      },
    ]);
  });

  test('POST /produce explains that the leader is down and the cluster has no controller to elect a new leader', async () => {
    backend.addTopic('wide', 3, 3);
    backend.hasController = false;
    backend.intercept = () => {
      throw new NetworkError('ECONNREFUSED', 'refused');
    };

    const response = await post('/produce', { topic: 'wide', partition: 1, message: 'x' });

    expect([response.statusCode, response.json().error]).toEqual([
      503,
      'Broker 2 at localhost:8081 does not respond (ECONNREFUSED): the cluster has no controller to elect a new leader, because a majority of its voters is down. Nothing was changed; retry later.',
    ]);
  });

  test.each(['ECONNRESET', 'ETIMEDOUT', 'EHOSTUNREACH'])(
    'POST /produce returns 504 if the connection fails with %s on each attempt',
    async (code) => {
      backend.intercept = () => {
        throw new NetworkError(code, code);
      };

      const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });

      expect([response.statusCode, response.json().code]).toEqual([504, 'OUTCOME_UNKNOWN']);
    },
  );

  test.each([
    { name: 'REQUEST_TIMED_OUT', status: 504 },
    { name: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', status: 504 },
    { name: 'NOT_ENOUGH_REPLICAS', status: 503 },
    { name: 'MESSAGE_TOO_LARGE', status: 413 },
    { name: 'INVALID_RECORD', status: 400 },
    { name: 'TOPIC_AUTHORIZATION_FAILED', status: 403 },
    { name: 'UNKNOWN_SERVER_ERROR', status: 504 },
  ])('POST /produce returns $status if the partition leader returns $name', async ({ name, status }) => {
    backend.intercept = () => ({ responses: [{ partitionResponses: [{ index: 1, errorCode: name, errorMessage: null }] }] });

    expect((await post('/produce', { topic: 'test', partition: 1, message: 'x' })).statusCode).toBe(status);
  });

  test('POST /produce retries with the new leader after NOT_LEADER_OR_FOLLOWER', async () => {
    backend.intercept = ({ to }) => {
      if (to !== 2) return undefined;
      backend.moveLeader('test', 1, 3);
      return { responses: [{ partitionResponses: [{ index: 1, errorCode: 'NOT_LEADER_OR_FOLLOWER', errorMessage: null }] }] };
    };

    const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });

    expect([response.statusCode, ...backend.sent.map(({ to }) => to)]).toEqual([200, 2, 3]);
  });

  test('POST /produce returns 404 if the topic is deleted during the request', async () => {
    backend.intercept = () => {
      backend.removeTopic('test');
      return { responses: [{ partitionResponses: [{ index: 1, errorCode: 'UNKNOWN_TOPIC_ID', errorMessage: null }] }] };
    };

    expect((await post('/produce', { topic: 'test', partition: 1, message: 'x' })).statusCode).toBe(404);
  });

  test('POST /produce returns the HTTP status that corresponds to the KafkaError of the cluster', async () => {
    backend.intercept = () => {
      throw new KafkaError('THROTTLING_QUOTA_EXCEEDED', 'too fast');
    };

    expect((await post('/produce', { topic: 'test', partition: 1, message: 'x' })).statusCode).toBe(429);
  });

  test('POST /produce returns 500 for an unexpected error and hides the error message', async () => {
    backend.intercept = () => {
      throw new TypeError('secret');
    };

    const response = await post('/produce', { topic: 'test', partition: 1, message: 'x' });

    expect(response.statusCode).toBe(500);
    expect(response.body).not.toContain('secret');
  });
});

describe('GET /consume', () => {
  beforeEach(() => {
    backend.addTopic('test', 3);
  });

  const consume = (query: string) => listener.inject(`/consume?${query}`);

  test('GET /consume returns the message at the requested offset', async () => {
    await post('/produce', { topic: 'test', partition: 1, message: 'Hello' });

    expect((await consume('topic=test&partition=1&offset=0')).body).toBe('{"offset":0,"message":"Hello"}');
  });

  test('GET /consume returns a message from the middle of a batch', async () => {
    backend.append('id-of-test', 1, buildRecordBatch({ records: ['a', 'b', 'c'].map((text) => ({ value: Buffer.from(text) })) }));

    expect((await consume('topic=test&partition=1&offset=1')).body).toBe('{"offset":1,"message":"b"}');
  });

  test('GET /consume reads with isolation level read_committed', async () => {
    await consume('topic=test&partition=1&offset=0');

    expect(backend.sent).toMatchObject([
      { api: 'Fetch', to: 2, request: { isolationLevel: 1 } },
      { api: 'ListOffsets', to: 2, request: { isolationLevel: 1 } },
    ]);
  });

  test.each(['0', '1', '9007199254740993', '9223372036854775807'])(
    'GET /consume returns 204 at offset %s of an empty partition',
    async (offset) => {
      const response = await consume(`topic=test&partition=1&offset=${offset}`);

      expect([response.statusCode, response.body]).toEqual([204, '']);
    },
  );

  test.each([
    'topic=nope&partition=0&offset=0',
    'topic=test&partition=3&offset=0',
    'topic=test&partition=-1&offset=0',
    'topic=test&partition=99999999999&offset=0',
  ])('GET /consume?%s returns 404', async (query) => {
    expect((await consume(query)).statusCode).toBe(404);
  });

  test.each([
    'partition=0&offset=0',
    'topic=test&offset=0',
    'topic=test&partition=0',
    'topic=test&partition=zero&offset=0',
    'topic=test&partition=0&offset=-1',
    'topic=test&partition=0&offset=1.5',
    'topic=test&partition=0&offset=0x10',
    'topic=test&partition=0&offset=9223372036854775808',
    'topic=test&topic=test&partition=0&offset=0',
  ])('GET /consume?%s returns 400', async (query) => {
    expect((await consume(query)).statusCode).toBe(400);
  });

  test.each([
    ['topic=&partition=0&offset=0', 'Parameter "topic" must not be empty.'],
    ['topic=test&partition=0&offset=0&offset=1', 'Parameter "offset" is given more than once.'],
  ])('GET /consume?%s returns an error that explains the mistake', async (query, error) => {
    expect((await consume(query)).json().error).toBe(error);
  });

  test('GET /consume returns 404 with the next offset if retention deleted the message', async () => {
    backend.log('id-of-test', 0).start = 7n;

    const response = await consume('topic=test&partition=0&offset=3');

    expect([response.statusCode, response.json().code, response.json().nextOffset]).toEqual([404, 'OFFSET_OUT_OF_RANGE', 7]);
  });

  test('GET /consume returns 404 with the next offset if compaction removed the message', async () => {
    backend.append('id-of-test', 0, buildRecordBatch({ records: [{ value: Buffer.from('kept') }] }), 5n);

    const response = await consume('topic=test&partition=0&offset=3');

    expect([response.statusCode, response.json().nextOffset]).toEqual([404, 5]);
  });

  test('GET /consume returns 404 for messages of aborted transactions and for transaction markers', async () => {
    const transaction = { producerId: 9n, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    backend.append('id-of-test', 0, buildRecordBatch({ ...transaction, records: [{ value: Buffer.from('never') }] }));
    backend.append(
      'id-of-test',
      0,
      buildRecordBatch({ ...transaction, baseSequence: -1, isControl: true, records: [{ key: Buffer.alloc(4), value: Buffer.alloc(6) }] }),
    );
    backend.log('id-of-test', 0).abortedTransactions.push({ producerId: 9n, firstOffset: 0n });

    const responses = [await consume('topic=test&partition=0&offset=0'), await consume('topic=test&partition=0&offset=1')];

    expect(responses.map((response) => [response.statusCode, response.json().nextOffset])).toEqual([
      [404, 1],
      [404, 2],
    ]);
  });

  test('GET /consume returns null for a tombstone and U+FFFD for invalid UTF-8', async () => {
    backend.append(
      'id-of-test',
      0,
      buildRecordBatch({ records: [{ key: Buffer.from('k'), value: null }, { value: Buffer.from([0x61, 0xff]) }] }),
    );

    expect((await consume('topic=test&partition=0&offset=0')).body).toBe('{"offset":0,"message":null}');
    expect((await consume('topic=test&partition=0&offset=1')).body).toBe('{"offset":1,"message":"a\ufffd"}');
  });

  test('GET /consume returns 503 (not 504) if the connection to the leader breaks, because a read is safe to retry', async () => {
    backend.intercept = () => {
      throw new NetworkError('ECONNRESET', 'reset');
    };

    expect((await consume('topic=test&partition=1&offset=0')).statusCode).toBe(503);
  });
});
