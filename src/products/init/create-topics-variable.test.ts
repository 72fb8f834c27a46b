import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { readCreateTopicsVariable } from './create-topics-variable.ts';

function read(text: string, separator?: string) {
  const environment = { KAFKA_CREATE_TOPICS: text, KAFKA_CREATE_TOPICS_SEPARATOR: separator };
  const { topics, notes } = readCreateTopicsVariable({ disk: memoryDisk(), environment, brokers: 2 });
  return {
    topics: topics.map((topic) => [topic.name, topic.partitions, topic.replicationFactor, ...topic.configs].join(' ').trim()),
    notes,
  };
}

test.each([
  ['a:3:2,b:1:1:compact', undefined, ['a 3 2', 'b 1 1 cleanup.policy,compact']],
  ['"a:3:1, b,"', undefined, ['a 3 1', 'b']],
  ['a:1:1:compact,delete;b:2:1', ';', ['a 1 1 cleanup.policy,compact,delete', 'b 2 1']],
  ['a:1:1\nn:2:1\n', "$'\\n'", ['a 1 1', 'n 2 1']],
  ['a:1:1:delete --config=retention.ms=5', undefined, ['a 1 1 cleanup.policy,delete retention.ms,5']],
])('KAFKA_CREATE_TOPICS=%j with the separator %j declares %j', (text, separator, topics) => {
  expect(read(text, separator)).toEqual({ topics, notes: [] });
});

test('KAFKA_CREATE_TOPICS causes only a warning if an entry is invalid or asks for too many replicas', () => {
  expect(read('a:x:1,b:1:3')).toEqual({
    topics: ['b 1'],
    notes: [
      'KAFKA_CREATE_TOPICS: ignored a:x:1: a.partitions="x": must be an integer from 1 to 100000. The format is name:partitions:replicas[:cleanup.policy].',
      'KAFKA_CREATE_TOPICS: b:1:3: only 2 brokers can be expected, so the topic gets the default number of replicas.',
    ],
  });
});
