import { Ajv } from 'ajv';
import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { readDescription } from './read-description.ts';
import { readInitFile } from './read-file.ts';
import { initJsonSchema } from './schema.ts';

async function read(content: string | Buffer, others: Record<string, string> = {}) {
  const disk = memoryDisk();
  disk.makeDirectory('/app');
  for (const [name, text] of Object.entries({ 'k.yaml': content, ...others })) {
    const file = disk.open(`/app/${name}`, 'create');
    file.write([Buffer.from(text)], 0);
    file.close();
  }
  return readInitFile('/app/k.yaml', { disk, environment: { BOB: 'from variable', SAVED: '$ecret\r\n', TWO: 'a\nb' }, brokers: 3 });
}

const yaml = 'topics:\n  orders: 3\n';

test.each([
  ['YAML with a BOM and CRLF', `\uFEFF${yaml.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\uFEFF${yaml}`, 'utf16le')],
  ['JSON with tabs and $schema', JSON.stringify({ $schema: 'x', topics: { orders: { partitions: 3 } } }, undefined, '\t')],
  ['YAML with anchors', 'topics:\n  orders: &big { partitions: 3 }\n  bills: { <<: *big }'],
])('an init file can be %s', async (_, content) => {
  expect((await read(content)).topics[0]).toMatchObject({ name: 'orders', partitions: 3 });
});

test('numbers in records and settings keep their digits', async () => {
  const { topics } = await read(`topics:
  007:
    config: { retention.ms: 9223372036854775807 }
    records: [{ value: { id: 9007199254740993, total: 1.10 } }, { value: 18446744073709551616 }]`);

  expect(topics[0]!.name).toBe('007');
  expect(topics[0]!.configs.get('retention.ms')).toBe('9223372036854775807');
  expect(topics[0]!.records.map(({ value }) => String(value))).toEqual(['{"id":9007199254740993,"total":1.10}', '18446744073709551616']);
});

test('records are read from a file next to the init file, and passwords from environment variables', async () => {
  const { topics, users } = await read('topics: { a: { records: a.ndjson } }\nusers: { bob: { passwordEnv: BOB } }', {
    'a.ndjson': '\uFEFF{"value":"one"}\r\n\r\n{"value":{"base64":"dHdv"}}\r\n',
  });

  expect(topics[0]!.records.map(({ value }) => String(value))).toEqual(['one', 'two']);
  expect(users).toMatchObject([{ name: 'bob', password: 'from variable' }]);
});

test('a password may start with a dollar sign, and never ends with a line break', async () => {
  const { users } = await read('users:\n  a: { passwordEnv: SAVED }\n  b: $2b$10$x\n  c: |\n    pa$$word\n');

  expect(users.map(({ password }) => password)).toEqual(['$ecret', '$2b$10$x', 'pa$$word']);
});

test('all mistakes are reported at once, with line, column, value and fix', async () => {
  const reading = read(
    `users: { alice: 1234, carol: { passwordEnv: CAROL } }
config: { num.partition: 2 }
topics:
  a b: three
  orders:
    replicas: 3
    replicationFactor: 4
    config:
      retension.ms: 5
      segment.ms: 1GiB
    records: a.ndjson
  prices:
    partitions: 2
    config: { cleanup.policy: compact }
    records:
      - no key
      - { key: a, value: b, partition: 2 }
      - { key: a, vlue: b }
acls:
  - { user: alice, topic: orders, allow: reed }
  - { user: alice, topics: orders, allow: read }`,
    { 'a.ndjson': '{"value":1}\n{"key":"a"}' },
  );

  expect((await reading.catch((error: Error) => error.message.replaceAll('\\', '/'))).toString().split('\n')).toEqual([
    '15 mistakes:',
    '/app/k.yaml:1:17: users.alice="***": the password must be a non-empty string. Put it in quotes.',
    '/app/k.yaml:1:45: users.carol.passwordEnv: the environment variable CAROL is not set. Set it to the password.',
    '/app/k.yaml:2:11: config.num.partition=2: unknown broker setting. Did you mean num.partitions?',
    '/app/k.yaml:4:8: topics.a b="three": must be an integer from 1 to 100000, or an object such as { partitions: 3 }.',
    `/app/k.yaml:4:3: topics.a b: "a b" is not a valid topic name: it has characters other than ASCII letters, digits, '.', '_' and '-'.`,
    '/app/k.yaml:6:5: topics.orders.replicas=3: unknown key. Did you mean replicationFactor?',
    '/app/k.yaml:7:24: topics.orders.replicationFactor=4: must be from 1 to 3, the number of brokers. Use fewer replicas, or more brokers.',
    '/app/k.yaml:9:7: topics.orders.config.retension.ms=5: unknown topic setting. Did you mean retention.ms?',
    '/app/k.yaml:10:19: topics.orders.config.segment.ms="1GiB": must be a whole number of milliseconds, or a value such as 30s, 12h, 7d.',
    '/app/a.ndjson:2:1: "value" is missing (use null for a tombstone).',
    '/app/k.yaml:16:9: topics.prices.records[0]: a record of a compacted topic needs a key. Add key.',
    '/app/k.yaml:17:40: topics.prices.records[1].partition=2: the topic has only the partitions 0 to 1. Add partitions.',
    '/app/k.yaml:18:19: topics.prices.records[2].vlue="b": unknown key. Did you mean value?',
    '/app/k.yaml:20:42: acls[0].allow="reed": no such operation. Did you mean read?',
    '/app/k.yaml:21:20: acls[1].topics="orders": unknown key. Did you mean topic?',
  ]);
});

test.each([
  [
    'topics:\n  a:\n    records: [{ item: tea }]',
    '3:17: topics.a.records[0].item="tea": unknown key. Put the data of the record into value',
  ],
  ['acls: [{ user: a, topic: b, operation: read }]', '1:29: acls[0].operation="read": unknown key. Did you mean allow or deny?'],
  ['topics:\n\torders: 3', '2:1: invalid YAML: the line is indented with a tab. Use spaces.'],
  ['topics:\n  a: 1\n  a: 2', '3:3: invalid YAML: this key occurs twice.'],
  ['acls:\n  - user: *\n', '2:11: invalid YAML: a value cannot start with * or &. Put it in quotes.'],
  ['users:\n  alice: *secret\n', '2:10: invalid YAML: a value cannot start with * or &. Put it in quotes.'],
  ['users:\n  alice: !secret\n', '2:10: invalid YAML: a value cannot start with !. Put it in quotes.'],
  ['{\n  "topics": ["a"\n}', '3:1: invalid YAML: '],
  ['topics: { users: 0 }', '1:18: topics.users=0: must be'],
  ['users: alice:secret', '1:8: users="***": must be'],
  ['config: { ssl.keystore.passwords: x }', '1:11: config.ssl.keystore.passwords="***": unknown'],
  ['- orders', '1:1: must be an object with topics, schemas, config, users or acls.'],
])('an init file with the content %j is rejected, and the error has the line number', async (content, message) => {
  await expect(read(content)).rejects.toThrow(`/app/k.yaml:${message}`);
});

test('an ACL for an undeclared user is valid, with a warning if the name looks misspelled', async () => {
  const { acls, notes } = await read('users: { alice: a }\nacls: [{ user: [alise, admin], topic: a, allow: read }]');

  expect(acls.map(({ principal }) => principal)).toEqual(['User:alise', 'User:admin']);
  expect(notes).toEqual(['/app/k.yaml:2:10: acls[0].user="alise": not one of users. Did you mean alice?']);
});

const matchesSchema = new Ajv({ allowUnionTypes: true }).compile(JSON.parse(initJsonSchema()));

test.each<[unknown, boolean]>([
  [null, true],
  [{ $schema: 'x', topics: ['a'], config: { 'num.partitions': 2 } }, true],
  [
    { topics: { a: null, b: 2, c: { config: { 'retention.ms': 5 }, records: ['x', { key: 'k', value: [1], headers: { h: 'v' } }] } } },
    true,
  ],
  [{ users: { a: 'x', b: { password: 'y' } }, acls: [{ user: ['a', 'b'], cluster: true, allow: 'create' }] }, true],
  [{ topic: ['a'] }, false],
  [{ topics: [1] }, false],
  [{ topics: { a: 0 } }, false],
  [{ topics: { a: 1.5 } }, false],
  [{ topics: { a: { config: { 'cleanup.policy': ['compact'] } } } }, false],
  [{ topics: { a: { records: [{ key: 'k' }] } } }, false],
  [{ users: { a: '' } }, false],
  [{ acls: [{ topic: 'a', allow: 'read' }] }, false],
])('the published JSON Schema and the init file reader agree on whether %j is valid', (input, isValid) => {
  const expectation = expect(() => readDescription(input, { disk: memoryDisk(), environment: {} }));

  expect(matchesSchema(input)).toBe(isValid);
  (isValid ? expectation.not : expectation).toThrow();
});

test.each([
  ['topics: [__consumer_offsets]', '1:10: topics[0]: the brokers create this internal topic themselves'],
  ['topics: { __transaction_state: 70 }', '1:11: topics.__transaction_state: the brokers create'],
  [`users: { alice: "$\{ALICE:-x}" }`, 'users.alice: variables are not replaced. Write { passwordEnv: ALICE }.'],
  ['users: { alice: $env:PW }', 'users.alice: variables are not replaced.'],
  ['users: { alice: "{{ pw }}" }', 'users.alice: variables are not replaced.'],
  ['users: { alice: $ALICE_PASSWORD }', 'users.alice: variables are not replaced. Write { passwordEnv: ALICE_PASSWORD }.'],
  ['users: { alice: { password: $ecret } }', 'Write { passwordEnv: NAME }. That also works for a password that only looks like'],
  ['users: { alice: { passwordEnv: TWO } }', 'users.alice.passwordEnv: the password has several lines. Correct TWO.'],
  ['users: { "svc:app": secret }', 'users.svc:app: a user name with a colon cannot log in over HTTP'],
  ['acls: [{ user: a, topic: "b, c", deny: all }]', 'acls[0].topic="b, c": this is a list, not the name of one topic. Put the list in'],
  ['acls: [{ user: "a, b", topic: c, deny: all }]', 'acls[0].user="a, b": this is a list, not the name of one user'],
  ['acls: [{ user: a, topic: t, deny: read, host: db.example.org }]', 'acls[0].host="db.example.org": an ACL can only contain IP'],
  ['topics: { a: { records: [{ value: .inf }] } }', '1:35: YAML would change this number'],
  ['topics: { a: { records: [{ value: { zip: 01234 } }] } }', '1:42: YAML would change this number'],
  ['topics: { a: { records: [{ value: +4915112345 }] } }', '1:35: YAML would change this number'],
  ['topics: { a: { records: [{ value: 0x52908400098527886E0F7030069857D2E4169EE7 }] } }', '1:35: YAML would change this number'],
  ['topics: { a: { records: [{ value: 0123e4 }] } }', '1:35: YAML would change this number'],
  ['topics: { a: { records: [{ value: { price: 12,50 } }] } }', '1:47: this key has no value'],
  ['topics: { a: { records: [{ value: { name: Null } }] } }', '1:43: YAML would change this word to null'],
  ['topics: { a: { records: [{ value: TRUE }] } }', '1:35: YAML would change this word to true'],
  ['%YAML 1.1\n---\ntopics: { a: { records: [{ value: { country: NO } }] } }', '3:46: YAML would change this word to false'],
  ['topics: { a: { records: [{ value: &nbsp; hello }] } }', 'YAML would drop the word that starts with &'],
  ['users: { alice: &my secret }', 'YAML would drop the word that starts with &'],
  ['topics:\n  a:\n    records:\n      - value: order #5\n', '4:16: YAML would drop the text from # on'],
  ['topics:\n  a:\n    records:\n      - value: #ff0000\n', '4:16: YAML would drop the text from # on'],
  ['topics: { a: { records: [{ value: a, timestamp: 1795595400 }] } }', '1795595400 is in 1970. Write 1795595400000'],
])('the init file %s is rejected, because it would lose data or grant unintended access', async (content, message) => {
  await expect(read(content)).rejects.toThrow(message);
});

test.each(['/dev/stdin', '/dev/fd/63'])(
  'the pipe %s is refused as an init file, because the brokers that `up` starts could not read it again',
  async (file) => {
    await expect(readInitFile(file, { disk: memoryDisk(), environment: {} })).rejects.toThrow('cannot be a pipe');
  },
);

test('seed records may have comments, quotes and dates', async () => {
  const records = '      - value: "0x1 #5" #a\n        timestamp: 2126-11-25 08:30:00\n      - value: b # c\n      #- value: d\n';

  const { topics } = await read(`topics:\n  a:\n    partitions: 1 #one\n    records:\n${records}`);

  expect(topics[0]!.records.map(({ value, timestamp }) => [String(value), timestamp])).toEqual([
    ['0x1 #5', Date.UTC(2126, 10, 25, 8, 30)],
    ['b', undefined],
  ]);
});

test('a topic named users may have comments, and its records may have anchors', async () => {
  const { topics } = await read('topics:\n  users:\n    partitions: 1 #one\n    records: [{ value: &same true }, { value: *same }]\n');

  expect(topics[0]!.records.map(({ value }) => String(value))).toEqual(['true', 'true']);
});
