import type { SeededRandom } from '#platform';
import { bombTimestamp } from './bombs.ts';
import { crowdThatWaits, crowdWithoutLogin } from './crowds.ts';
import { longName, nameLengths, pick, repeated, special } from './hostile-values.ts';
import { generateHugeHttpRequest, generateValidHttpRequest } from './http-requests.ts';
import { type HttpRoute, httpRoutes } from './http-routes.ts';
import { codecs, generateHugeList, generateLongNames } from './kafka-requests.ts';
import { bombShapes, type Step, type Value } from './request.ts';
import { tourRoutes } from './route-tour.ts';
import { useHostileSchema } from './schema-attack.ts';
import { wideTopic } from './users.ts';

/** Returns requests that try to use much CPU time or memory. @param number makes the names of its topics and groups unique */
type Attack = (random: SeededRandom, number: number) => Step[];

const json = { 'content-type': 'application/json' };
const routesWithBody = httpRoutes.filter(({ bodies }) => bodies !== undefined);
/** Routes that may read the records of a topic. */
const readingRoutes = httpRoutes.filter(
  (route) => namesTopic(route) && (route.method === 'GET' ? /records|consume/ : /claims$/).test(route.path),
);

/** The attacks, and how many of 2,000 numbers get each of them. */
export const attacks: readonly { readonly share: number; readonly attack: Attack }[] = [
  { share: 30, attack: (random) => [generateLongNames(random, true)] },
  { share: 15, attack: (random) => [{ ...generateLongNames(random, false), delivery: 'series' }] },
  { share: 40, attack: (random) => [generateHugeList(random)] },
  { share: 40, attack: (random) => [generateHugeHttpRequest(random, pick(random, routesWithBody))] },
  { share: 8, attack: useBombs },
  { share: 30, attack: useHostileSchema },
  { share: 4, attack: joinWithLargeTopology },
  { share: 2, attack: staySilent },
  { share: 4, attack: tourAsOneUser },
  { share: 8, attack: crowdWithoutLogin },
  { share: 8, attack: crowdThatWaits },
];

function namesTopic({ path, query }: HttpRoute): boolean {
  return path.includes('{topic}') || query?.properties?.['topic'] !== undefined;
}

/** Writes compressed bombs to a new topic. Then makes the broker read, search, compact and recompress them. */
function useBombs(random: SeededRandom, number: number): Step[] {
  const names = { topic: `fuzz-bombs-${number}`, group: `group-bombs-${number}` };
  const { topic, group } = names;
  const isLarge = random.chance(0.4);
  const settings = {
    ...(isLarge && { 'max.message.bytes': pick(random, [100_000_000, 2 ** 31 - 1]) }),
    ...(random.chance(0.5) && { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': 0, 'segment.ms': 1 }),
    ...(random.chance(0.25) && { 'compression.type': pick(random, ['uncompressed', ...codecs.slice(1)]) }),
    ...(random.chance(0.2) && { 'message.timestamp.type': 'LogAppendTime' }),
    'retention.ms': -1,
  };
  const count = pick(random, isLarge ? [8e6, 15e6, 60e6, 400e6, 1.5e9] : [4e6, 8e6, 8e6, 15e6, 60e6]);
  const maxBytes = isLarge ? pick(random, [1e6, 20e6]) : 1e6;
  const records = special({ $: 'bomb', shape: pick(random, bombShapes), compression: pick(random, codecs), count, maxBytes });
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const produce = { api: 'Produce', version: 9, body: { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData } };
  const listOffsets = (timestamp: number) => {
    const partitions = [{ partitionIndex: 0, timestamp: int64(timestamp) }];
    return { api: 'ListOffsets', version: 7, body: { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] } };
  };
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: int64(0), partitionMaxBytes: 2 ** 31 - 1 }] }];
  const steps: Step[] = [
    { method: 'POST', path: '/v1/topics', headers: json, body: { name: topic, partitions: 1, config: settings } },
    {
      method: 'PATCH',
      path: '/v1/groups/{group}/config',
      params: { group },
      headers: json,
      body: { 'share.auto.offset.reset': 'earliest' },
    },
    ...Array<Step>(pick(random, isLarge ? [1, 2] : [2, 4, 12])).fill(produce),
    listOffsets(bombTimestamp),
    listOffsets(-3),
    { api: 'Fetch', version: 12, body: { maxWaitMs: 0, minBytes: 0, topics } },
    ...readingRoutes.map((route) => generateValidHttpRequest(random, route, names)),
    {
      method: 'GET',
      path: '/v1/topics/{topic}/records',
      params: { topic },
      query: pick<Record<string, Value>>(random, [{ where: '$[0]>1' }, { where: '$~x' }, { contains: 'vvvvx' }, { header: 'a:b' }]),
      headers: {},
      body: '',
    },
    {
      method: 'DELETE',
      path: '/v1/topics/{topic}',
      params: { topic },
      headers: {},
      body: '',
      delayMs: 'segment.ms' in settings ? 1_500 : 0,
    },
  ];
  return steps.map((step) => ({ ...step, user: 'limited' }));
}

/** Joins a streams group with millions of tasks, describes the group, and leaves it. */
function joinWithLargeTopology(random: SeededRandom, number: number): Step[] {
  const groupId = `group-streams-${number}`;
  // The user may describe these topics but not create them, so the broker creates no partitions.
  const internal = (partitions: number) => [{ name: 'missing-internal', partitions, replicationFactor: 0, topicConfigs: [] }];
  const subtopology = {
    subtopologyId: random.chance(0.8) ? 'id' : longName('', pick(random, nameLengths)),
    sourceTopics: [wideTopic.name],
    sourceTopicRegex: [],
    stateChangelogTopics: random.chance(0.2) ? internal(0) : [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...(random.chance(0.3) && { repartitionSinkTopics: ['missing-internal'], repartitionSourceTopics: internal(pick(random, [0, 5e6])) }),
  };
  const count = pick(random, typeof subtopology.subtopologyId === 'string' ? [1, 30, 300, 999, 9_999, 45_000] : [1, 300]);
  const subtopologies = [special({ $: 'repeat', of: subtopology, count, isNumbered: true, only: 'subtopologyId' })];
  const member = { groupId, memberId: 'member', endpointInformationEpoch: 0 };
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  const body = {
    ...member,
    ...tasks,
    memberEpoch: 0,
    rebalanceTimeoutMs: 10_000,
    processId: 'process',
    topology: { epoch: 0, subtopologies },
  };
  const join = { api: 'StreamsGroupHeartbeat', version: 0, body };
  const steps: Step[] = [
    join,
    // The first assignment comes after the initial rebalance delay.
    { ...join, delayMs: 700 },
    {
      api: 'StreamsGroupDescribe',
      version: 0,
      body: { groupIds: repeated(groupId, pick(random, [1, 1, 100]), false), includeAuthorizedOperations: false },
    },
    { method: 'GET', path: '/v1/groups/{group}', params: { group: groupId }, headers: {}, body: '' },
    { ...join, body: { ...member, memberEpoch: -1 } },
  ];
  return steps.map((step) => ({ ...step, user: 'limited' }));
}

/** Announces large requests on many connections that never log in. */
function staySilent(random: SeededRandom): Step[] {
  const request = random.chance(0.6)
    ? {
        api: 'SaslAuthenticate',
        version: 1,
        body: { authBytes: special({ $: 'bytes', base64: 'AA==', count: pick(random, [8_000, 520_000]) }) },
      }
    : {
        ...generateValidHttpRequest(random, pick(random, routesWithBody), { topic: 'fuzz-1', group: 'group-1' }),
        body: special({ $: 'text', of: ' ', count: 1e6 }),
      };
  return [{ ...request, user: 'unauthenticated', delivery: 'silent' }];
}

function tourAsOneUser(random: SeededRandom, number: number): Step[] {
  const user = pick(random, ['admin', 'limited'] as const);
  return tourRoutes(random, String(number), true).map((step) => ({ ...step, user }));
}

function int64(value: number): Value {
  return special({ $: 'int64', value: String(value) });
}
