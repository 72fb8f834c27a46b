import { once } from 'node:events';
import kafkajs from 'kafkajs';
import { formatPartitions, printEvent } from './lines.ts';

/** A consumer group member with kafkajs. Arguments: bootstrap, topic, group. kafkajs does not report its generation. */
const [bootstrap, topic, groupId] = process.argv.slice(2) as [string, string, string];
const kafka = new kafkajs.Kafka({
  brokers: bootstrap.split(','),
  logLevel: kafkajs.logLevel.NOTHING,
  retry: { retries: 40, maxRetryTime: 500 },
});
const consumer = kafka.consumer({
  groupId,
  sessionTimeout: 10_000,
  heartbeatInterval: 500,
  rebalanceTimeout: 10_000,
  maxWaitTimeInMs: 200,
});
let own: readonly number[] = [];
const printRevokedPartitions = () => {
  printEvent('revoked', formatPartitions(own));
  own = [];
};
const stopPrintingAssignments = consumer.on('consumer.group_join', ({ payload }) => {
  own = payload.memberAssignment[topic] ?? [];
  printEvent('assigned', '-', formatPartitions(own));
});
consumer.on('consumer.rebalancing', printRevokedPartitions);
consumer.on('consumer.crash', ({ payload }) => {
  console.error(payload.error);
  printRevokedPartitions();
  if (!payload.restart) process.exit(1);
});
consumer.on('consumer.commit_offsets', ({ payload }) => {
  for (const { partitions } of payload.topics) for (const { partition, offset } of partitions) printEvent('committed', partition, offset);
});
await consumer.connect();
await consumer.subscribe({ topic, fromBeginning: true });
await consumer.run({
  autoCommitInterval: 200,
  eachMessage: async ({ partition, message }) => printEvent('record', partition, message.offset, message.value),
});
process.stdin.resume();
await once(process.stdin, 'end');
// Report the revocation before disconnecting, because the group may reassign the partitions before this process exits.
stopPrintingAssignments();
printRevokedPartitions();
await consumer.disconnect();
process.exit(0);
