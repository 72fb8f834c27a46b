import { batchesIn, zeroUuid } from '#protocol';
import type { Outcome } from './side.ts';

/** A difference between the responses of our broker and of Apache Kafka. */
export interface Difference {
  /** The name of the compared request and the field of its response, as in `a topic is created: topics[orders].errorCode`. */
  readonly where: string;
  readonly ours: string;
  readonly kafka: string;
}

/** Response fields with values that each broker generates itself. Only their presence is compared. */
const generatedIds: ReadonlySet<string> = new Set([
  'topicId',
  'memberId',
  'leader',
  'producerId',
  'sessionId',
  'clusterId',
  'brokerEpoch',
  'replicaDirectoryId',
  'tokenId',
  'clientInstanceId',
  'subscriptionId',
]);

/** Response fields that are not compared: messages, addresses, sizes and times. */
const ignoredFields: ReadonlySet<string> = new Set([
  'errorMessage',
  'acknowledgeErrorMessage',
  'statusDetail',
  'batchIndexErrorMessage',
  'documentation',
  'throttleTimeMs',
  'host',
  'port',
  'logDir',
  'totalBytes',
  'usableBytes',
  'partitionSize',
  'finalizedFeaturesEpoch',
  'lastFetchTimestamp',
  'lastCaughtUpTimestamp',
  'lastTimestamp',
  'transactionStartTimeMs',
  'logEndOffset',
]);

/**
 * Fields that identify an element of an array in a response. If an element has several of these fields, the first one in this list is used.
 */
const identifyingFields = [
  'name',
  'topic',
  'topicName',
  'groupId',
  'group',
  'transactionalId',
  'resourceName',
  'user',
  'key',
  'apiKey',
  'partitionIndex',
  'partition',
  'brokerId',
  'nodeId',
  'replicaId',
  'feature',
];

/** Arrays whose order is compared: the parts and values of a quota. The order of whole entities depends on the history of Kafka's maps. */
const orderedFields: ReadonlySet<string> = new Set(['entity', 'values']);

/** Returns all differences between two responses, except for generated values. */
export function differences(what: string, ours: Outcome, kafka: Outcome): Difference[] {
  const found: Difference[] = [];
  compare(what, comparable(ours), comparable(kafka), found);
  return found;
}

function compare(where: string, ours: unknown, kafka: unknown, found: Difference[]): void {
  if (isObject(ours) && isObject(kafka)) {
    for (const key of new Set([...Object.keys(ours), ...Object.keys(kafka)])) {
      compare(where.endsWith(':') ? `${where} ${key}` : `${where}${key.startsWith('[') ? '' : '.'}${key}`, ours[key], kafka[key], found);
    }
    return;
  }
  const [a, b] = [formatValue(ours), formatValue(kafka)];
  if (a !== b) found.push({ where, ours: a, kafka: b });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

function formatValue(value: unknown): string {
  if (value === undefined) return 'absent';
  const text = JSON.stringify(value);
  return text.length > 200 ? `${text.slice(0, 200)}...` : text;
}

/**
 * Makes responses comparable: turns arrays into objects with the names of the elements as keys, record batches into text, and generated ids
 * into 'an id' or 'no id'.
 */
function comparable(value: unknown, field = ''): unknown {
  if (generatedIds.has(field)) return isNoId(value) ? 'no id' : 'an id';
  if (typeof value === 'bigint') return String(value);
  if (Buffer.isBuffer(value)) return field === 'records' ? batches(value) : value.toString('latin1');
  if (value === null && field === 'abortedTransactions') return {};
  if (Array.isArray(value)) return orderedFields.has(field) ? value.map((element) => comparable(element)) : byName(value);
  if (!isObject(value)) return value;
  // An ACL also has a field `host`, which must be the same.
  const entries = Object.entries(value).filter(([key]) => !ignoredFields.has(key) || (key === 'host' && 'principal' in value));
  return Object.fromEntries(entries.map(([key, each]) => [key, comparable(each, key)]));
}

function isNoId(value: unknown): boolean {
  return value === null || value === '' || value === zeroUuid || value === 0 || (typeof value === 'bigint' && value < 0n);
}

function byName(array: readonly unknown[]): unknown {
  const elements = array.map((element) => comparable(element));
  const name = identifyingFields.find((candidate) =>
    elements.every((element) => isObject(element) && element[candidate] !== undefined && element[candidate] !== null),
  );
  const sorted = elements.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  const keys = sorted.map((element, index) => `[${name === undefined ? index : (element as Record<string, unknown>)[name]}]`);
  const isDistinct = new Set(keys).size === keys.length;
  return Object.fromEntries(sorted.map((element, index) => [isDistinct ? keys[index]! : `${keys[index]}#${index}`, element]));
}

function batches(records: Buffer): string[] {
  return [...batchesIn(records)].map((batch) => {
    const { baseOffset, lastOffset, compression, timestampType, baseSequence, partitionLeaderEpoch } = batch;
    const kind = `${batch.isControl ? 'control ' : ''}${batch.isTransactional ? 'transactional ' : ''}${compression} ${timestampType}`;
    const values = batch.isControl
      ? []
      : [...batch.records()].map(({ key, value, timestamp }) => `${timestamp} ${key}=${value?.subarray(0, 20)}`);
    return `${baseOffset}..${lastOffset} ${kind} sequence ${baseSequence} epoch ${partitionLeaderEpoch}: ${values.join(', ')}`;
  });
}
