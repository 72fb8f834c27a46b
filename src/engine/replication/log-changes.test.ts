import { expect, test } from 'vitest';
import { LogChanges } from './log-changes.ts';

test('an append notifies followers, and a commit notifies consumers and followers once', () => {
  const { changes, notified } = watchedChanges();

  changes.notifyFollowers();
  expect(notified.splice(0)).toEqual(['follower']);
  changes.notifyAll();

  expect(notified).toEqual(['consumer', 'follower']);
});

test('a removed callback is not called any more', () => {
  const { changes, notified, stopConsumer, stopFollower } = watchedChanges();

  stopConsumer();
  changes.notifyAll();
  expect(notified.splice(0)).toEqual(['follower']);
  stopFollower();
  changes.notifyFollowers();
  changes.notifyAll();

  expect(notified).toEqual([]);
});

test('after the deletion of a topic, only consumers are notified', () => {
  const { changes, notified } = watchedChanges();

  changes.removeFollowers();
  changes.notifyFollowers();
  changes.notifyAll();

  expect(notified).toEqual(['consumer']);
});

function watchedChanges() {
  const changes = new LogChanges();
  const notified: string[] = [];
  const stopConsumer = changes.watch(() => notified.push('consumer'));
  const stopFollower = changes.watchAppends(() => notified.push('follower'));
  return { changes, notified, stopConsumer, stopFollower };
}
