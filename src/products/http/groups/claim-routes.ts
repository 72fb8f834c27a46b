import Type from 'typebox';
import {
  acknowledgeClaim,
  type Claim,
  type ClaimedRange,
  type ClaimedRecord,
  type KnownTopic,
  type RecordDecoder,
  type RecordOutcome,
  readMetadata,
  recordJson,
  renewClaim,
  requestSettings,
} from '#client';
import { backoffMs, backoffs, ignoreError, SystemRandom } from '#platform';
import { KafkaError } from '#protocol';
import { maxReleaseDelayMs } from '#protocol/apis/share-acknowledge.ts';
import { type Task, wait as waitFor } from '#util';
import { HttpProblem, httpProblemOfException } from '../errors/problem.ts';
import { jsonContentType } from '../errors/problem-format.ts';
import { decodeParameter, KafkaRecord } from '../records/read-routes.ts';
import { parseWait } from '../records/wait-parameter.ts';
import { memoryUsedUpError } from '../request/body-memory.ts';
import { onResponseEnd } from '../request/response-end.ts';
import type { RouteContext } from '../route/context.ts';
import { jsonRoute, type Route, rawRoute } from '../route/route.ts';
import { oneOf, text } from '../route/schemas.ts';
import { createDecoder } from '../schemas/codecs.ts';
import { decodeClaim, encodeClaim, maxClaimLength } from './claim-token.ts';

const defaultRecords = 100;
const maxFetchBytes = 1024 * 1024;
/**
 * Maximum length of the decoded JSON in one claim. The JSON can be far larger than the encoded records. Records beyond this limit are not
 * decoded.
 */
const maxDecodedLength = 16 * 1024 * 1024;
const maxWaitMs = 60_000;
const kafkaDeliveryLimit = 5;

/** An expired claim token for the example commands. If a user runs an example with this token, the error says what to do. */
const exampleClaim = 'WyJtIiwxLDEsW11d';
const claimText = text('data', { maxLength: maxClaimLength, description: 'Token that identifies the locked records in the next request' });
const lockMs = Type.Integer({ description: 'How long the records are locked, in milliseconds' });

const releaseDelay = (description: string) => Type.Optional(Type.Integer({ minimum: 0, maximum: maxReleaseDelayMs, description }));
const exceptions = (description: string, defaultDelay: string) =>
  Type.Optional(
    Type.Array(
      Type.Object({
        topic: text('topicName'),
        partition: Type.Integer({ minimum: 0 }),
        offset: Type.Integer({ minimum: 0 }),
        type: oneOf(['accept', 'release', 'reject']),
        delayMs: releaseDelay(`How long this record waits if it is released. Default: ${defaultDelay}.`),
      }),
      { maxItems: 1_000, description },
    ),
  );

const random = new SystemRandom();

export const claimRoutes: readonly Route[] = [
  rawRoute({
    id: 'claimRecords',
    quota: 'fetched',
    method: 'POST',
    path: '/v1/groups/{group}/claims',
    tag: 'Groups',
    summary: 'Get records from a queue, and lock them',
    description:
      'Share groups (KIP-932) read topics like queues: each record goes to one worker, and returns to the queue if the worker does not accept ' +
      'it in time. Workers need no connection between requests, and Kafka clients can be members of the same group. A new group starts at ' +
      'the end of the topics, unless its setting `share.auto.offset.reset` is `earliest`. Partitions that are added later start at offset 0.',
    query: Type.Object(
      {
        topic: Type.Array(text('topicName'), { minItems: 1, maxItems: 100 }),
        limit: Type.Optional(
          Type.Integer({ minimum: 1, maximum: 1_000, description: `Maximum number of records. Default: ${defaultRecords}.` }),
        ),
        wait: Type.Optional(
          Type.Unsafe<string>({
            anyOf: [text('identifier'), { type: 'integer', minimum: 0 }],
            description: 'How long to wait for records, such as `30s`. A number is in seconds. At most one minute. Default: 0.',
          }),
        ),
        decode: decodeParameter,
      },
      { additionalProperties: false },
    ),
    responses: {
      'application/json': Type.Object(
        {
          records: Type.Array(
            Type.Object({
              ...KafkaRecord.properties,
              deliveryCount: Type.Integer({ description: 'Number of deliveries, including this one' }),
              holdMs: Type.Optional(
                Type.Integer({
                  description:
                    'Only from Apache Kafka, which cannot delay a released record. If the work fails, renew the claim for this long before you release the record.',
                }),
              ),
            }),
          ),
          claim: Type.Union([claimText, Type.Null()], { description: '`null` if there are no records' }),
          lockMs,
          deliveryLimit: Type.Optional(Type.Integer({ description: 'The queue gives up a record that fails in this delivery' })),
        },
        { title: 'ClaimedRecords' },
      ),
    },
    async handle({ params, query: { topic: names, limit = defaultRecords, wait = 0, decode = true } }, context, _request, reply) {
      const { cluster, clock, busyQueues, idleWorkers, closing } = context;
      const groupId = (params as { group: string }).group;
      const cancelled = new AbortController();
      const cancel = () => cancelled.abort();
      closing.addEventListener('abort', cancel, { signal: cancelled.signal });
      if (closing.aborted) cancel();
      onResponseEnd(reply.raw, cancel);
      const claimed = await asRepeatable(async () => {
        const topics = await findTopics(names, context);
        return busyQueues.claim(cluster, {
          groupId,
          memberId: random.uuid(),
          topics,
          limits: { records: limit, bytes: maxFetchBytes },
          waitMs: Math.min(parseWait(wait), maxWaitMs),
          random,
          idleWorkers,
          signal: cancelled.signal,
        });
      });
      reply.header('content-type', jsonContentType).header('cache-control', 'no-store');
      if (claimed === undefined) return reply.send('{"records":[],"claim":null,"lockMs":0}');
      if (!context.memory.tryReserve(claimed.bytes)) {
        await acknowledgeClaim(cluster, groupId, claimed.claim, () => ({ type: 'release', delayMs: 0 })).catch(ignoreError);
        throw memoryUsedUpError('Retry later.');
      }
      try {
        const deliveryLimit = claimed.deliveryLimit ?? (await readDeliveryLimit(groupId, claimed.records, context));
        const records = await clock.scheduler.run(
          context.quota.measureSteps(
            formatRecords(claimed.records, claimed.deliveryLimit !== undefined, decode ? createDecoder(context) : undefined),
          ),
        );
        context.caller.authorize('read', { group: groupId });
        for (const topic of names) context.caller.authorize('read', { topic });
        const rest = JSON.stringify({ claim: encodeClaim(claimed.claim), lockMs: claimed.lockMs, deliveryLimit });
        return reply.send(`{"records":[${records.join(',')}],${rest.slice(1)}`);
      } finally {
        context.memory.release(claimed.bytes);
      }
    },
  }),
  jsonRoute({
    id: 'acknowledgeRecords',
    method: 'POST',
    path: '/v1/groups/{group}/claims/acknowledge',
    tag: 'Groups',
    summary: 'Acknowledge the records of a claim',
    description:
      '`accept` removes records from the queue, `release` returns them to it, and `reject` removes records that cannot be processed. Fails ' +
      'with 409 if the claim has ended, because it has expired or was already acknowledged.',
    body: Type.Object(
      {
        claim: claimText,
        type: oneOf(['accept', 'release', 'reject'], 'What happens to the records'),
        delayMs: releaseDelay(
          'How long released records wait before their next delivery. Default: the backoff of the group (`share.retry.backoff.ms`). Without one, 2 s, and seven times as long after each further delivery.',
        ),
        except: exceptions('Records with another outcome', 'the outer `delayMs`'),
      },
      { examples: [{ claim: exampleClaim, type: 'accept' }] },
    ),
    async handle({ params, body: { claim: token, type, delayMs, except } }, context) {
      const { cluster } = context;
      const claim = decodeClaim(token);
      const outcomeOf = readOutcomes(claim, { type, delayMs }, except, context);
      await withClaimErrors(() => acknowledgeClaim(cluster, params['group']!, claim, outcomeOf));
      return undefined;
    },
  }),
  jsonRoute({
    id: 'renewClaim',
    method: 'POST',
    path: '/v1/groups/{group}/claims/renew',
    tag: 'Groups',
    summary: 'Lock the records of a claim for longer',
    description: 'For work that needs more time than `lockMs`. Use the new `claim` from then on. It is safe to repeat the request.',
    body: Type.Object(
      {
        claim: claimText,
        except: exceptions('Finished records. They are acknowledged, and the new claim does not contain them', 'the backoff of the group'),
      },
      { examples: [{ claim: exampleClaim }] },
    ),
    response: Type.Object({ claim: claimText, lockMs }),
    async handle({ params, body }, context) {
      const claim = decodeClaim(body.claim);
      const outcomeOf = readOutcomes(claim, { type: 'renew' }, body.except, context);
      const renewed = await asRepeatable(() => withClaimErrors(() => renewClaim(context.cluster, params['group']!, claim, outcomeOf)));
      return { claim: encodeClaim(renewed.claim), lockMs: renewed.lockMs };
    },
  }),
];

/** Asks Apache Kafka for the delivery limit of a group, if a record can have reached it. Assumes Kafka's default if Kafka does not tell. */
async function readDeliveryLimit(name: string, records: readonly ClaimedRecord[], { cluster }: RouteContext): Promise<number | undefined> {
  if (records.every(({ deliveryCount }) => deliveryCount === 1)) return undefined;
  const settings = await requestSettings(cluster, { kind: 'group', name }).catch(ignoreError);
  return Number(settings?.find((each) => each.name === 'share.delivery.count.limit')?.value ?? kafkaDeliveryLimit);
}

function* formatRecords(records: readonly ClaimedRecord[], canDelay: boolean, decoder: RecordDecoder | undefined): Task<string[]> {
  const tooLarge = { error: 'The records of this claim are too large to decode. Use a lower limit.' };
  const texts: string[] = [];
  let length = 0;
  for (const { topic, partition, record, deliveryCount } of records) {
    const schemas = yield* waitFor(decoder?.findSchemas(topic, record));
    const usable = length < maxDecodedLength ? schemas : { key: schemas?.key && tooLarge, value: schemas?.value && tooLarge };
    const decoded = usable && (yield* waitFor(decoder!.decodeWith(usable, record)));
    const json = recordJson.recordAsJson(JSON.stringify(topic), partition, record, 'json', decoded);
    const hold = canDelay ? '' : `,"holdMs":${backoffMs(backoffs.job, deliveryCount - 1)}`;
    texts.push(`${json.slice(0, -1)},"deliveryCount":${deliveryCount}${hold}}`);
    length += json.length;
    yield;
  }
  return texts;
}

/** @throws HttpProblem 404 */
async function findTopics(names: readonly string[], { cluster }: RouteContext): Promise<KnownTopic[]> {
  const { topics } = await readMetadata(cluster, names);
  for (const name of names) if (!topics.has(name)) throw new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', `Topic ${name} does not exist`);
  return [...topics.values()];
}

/**
 * Returns a function that finds the outcome of each record of a claim.
 * @param outcome the outcome of all records that are not in `except`
 * @throws HttpProblem 400, 501
 */
function readOutcomes(
  claim: Claim,
  outcome: RecordOutcome,
  except: readonly (RecordOutcome & { topic: string; partition: number; offset: number })[] = [],
  { broker }: RouteContext,
) {
  checkAreClaimed(except, claim);
  const others = new Map(except.map((each) => [nameOf(each, BigInt(each.offset)), { delayMs: outcome.delayMs, ...each }]));
  if (broker === undefined) checkHaveNoDelay([outcome, ...others.values()]);
  return (range: ClaimedRange, offset: bigint): RecordOutcome => others.get(nameOf(range, offset)) ?? outcome;
}

/**
 * Checks that each record in `except` belongs to the claim. Otherwise, after a typo in `except`, a record that the worker wants to reject
 * would be accepted.
 * @throws HttpProblem 400
 */
function checkAreClaimed(records: readonly { topic: string; partition: number; offset: number }[], { ranges }: Claim): void {
  if (records.length === 0) return;
  const claimed = new Set<string>();
  for (const range of ranges) for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) claimed.add(nameOf(range, offset));
  const other = records.find((record) => !claimed.has(nameOf(record, BigInt(record.offset))));
  if (other !== undefined)
    throw new HttpProblem(
      400,
      'INVALID_REQUEST',
      `"except" contains offset ${other.offset} of ${other.topic}-${other.partition}, which does not belong to the claim.`,
    );
}

/** In a gateway, rejects outcomes that have a redelivery delay, because Apache Kafka would ignore the delay. @throws HttpProblem 501 */
function checkHaveNoDelay(outcomes: readonly RecordOutcome[]): void {
  if (outcomes.some(({ type, delayMs = 0 }) => type === 'release' && delayMs > 0))
    throw new HttpProblem(
      501,
      'UNSUPPORTED_VERSION',
      'A gateway does not support delayMs, because Apache Kafka cannot delay a released record. Nothing was acknowledged.',
      { details: { hint: 'Release the records without delayMs, or send the request directly to a broker of kafka-lite-cluster.' } },
    );
}

/**
 * Reports a lost response as a retriable 503 instead of an unknown outcome. It is safe to repeat a claim request or a renewal. Any records
 * that the lost request has locked return to the queue.
 */
async function asRepeatable<Result>(run: () => Promise<Result>): Promise<Result> {
  try {
    return await run();
  } catch (error) {
    throw httpProblemOfException(error, 'read', 'the cluster');
  }
}

/** Runs an operation on a claim. Converts the Kafka errors that end a claim to HTTP status 409 (CLAIM_ENDED). */
async function withClaimErrors<Result>(run: () => Promise<Result>): Promise<Result> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof KafkaError) || !endErrors.has(error.errorName)) throw error;
    throw new HttpProblem(409, 'CLAIM_ENDED', 'The claim has ended. Its records were acknowledged, or returned to the queue.');
  }
}

const endErrors: ReadonlySet<string> = new Set([
  'SHARE_SESSION_NOT_FOUND',
  'INVALID_SHARE_SESSION_EPOCH',
  'INVALID_RECORD_STATE',
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_TOPIC_ID',
]);

function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }, offset: bigint): string {
  return `${partition}/${offset}/${topic}`;
}
