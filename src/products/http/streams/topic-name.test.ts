import { expect, test } from 'vitest';
import { topicOfStream } from './topic-name.ts';

test.each([
  ['orders', 'stream-orders'],
  ['chat/room-1', 'stream-chat_2Froom-1'],
  ['a_b.c', 'stream-a__b_2Ec'],
  ['größe', 'stream-gr_C3_B6_C3_9Fe'],
])('the stream %s is stored in the topic %s', (stream, topic) => {
  expect(topicOfStream(stream)).toBe(topic);
});

test('streams with long names that differ only at the end have different topics with valid names', () => {
  const topics = ['a', 'b'].map((end) => topicOfStream('/'.repeat(300) + end));

  expect(topics[0]).not.toBe(topics[1]);
  for (const topic of topics) expect(topic).toMatch(/^[A-Za-z0-9_-]{1,249}$/);
});
