import Type from 'typebox';
import { resendDeadLetters } from '#admin';
import { authorize, findExistingTopic } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, Int64, maxListItems, text } from '../route/schemas.ts';

const maxLimit = 1_000;
const offset = (description: string) => Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description });
const records = Type.Integer({ description: 'Number of records' });
const unconfirmedTopic = Type.Optional(Type.String({ description: 'If you trust the headers, add this topic to `allowedTopics`' }));

const Range = Type.Object(
  { partition: Type.Integer({ minimum: 0 }), from: offset('The first offset'), until: offset('The offset after the last one') },
  { title: 'DeadLetterRange' },
);

export const resendRoute: Route = jsonRoute({
  id: 'resendDeadLetters',
  method: 'POST',
  path: '/v1/topics/{topic}/records/resend',
  tag: 'Records',
  summary: 'Send dead letters back to their original topics',
  description:
    'Writes each dead letter to the topic and partition in its headers, with its original key, value and headers. All groups of that topic ' +
    'get the record again. The dead letters stay in their topic. The group `resend-of-TOPIC` remembers them, so a second request leaves them out. ' +
    'If another resend of the topic starts, the request stops with status 409.',
  query: Type.Object({ dryRun }),
  body: Type.Object(
    {
      ranges: Type.Optional(Type.Array(Range, { maxItems: maxListItems, description: 'The dead letters to resend. Default: all' })),
      limit: Type.Optional(
        Type.Integer({ minimum: 0, maximum: maxLimit, description: `Maximum number of dead letters to read. Default: ${maxLimit}` }),
      ),
      allowedTopics: Type.Optional(
        Type.Array(text('topicName'), {
          maxItems: maxListItems,
          description: 'Topics that may get records, besides those that the share groups of this dead-letter topic read',
        }),
      ),
      again: Type.Optional(Type.Boolean({ description: 'Include dead letters that were resent before' })),
    },
    { examples: [{ limit: 100 }] },
  ),
  response: Type.Object(
    {
      resent: Type.Array(Type.Object({ topic: Type.String(), records })),
      skipped: Type.Array(Type.Object({ reason: Type.String(), records, partition: Type.Integer(), offset: Int64, unconfirmedTopic }), {
        description: 'Dead letters that cannot be resent, with the first one for each reason',
      }),
      resentBefore: Type.Integer({ description: 'Number of dead letters that were left out, because they were resent before' }),
      remaining: Type.Array(Range, {
        description: 'Not read because of `limit`, or because the server stops. Use it as `ranges` of the next request',
      }),
    },
    { title: 'ResendResult' },
  ),
  async handle({ params, query, body: { ranges, limit = maxLimit, again, allowedTopics } }, context) {
    authorize(context, 'read', { topic: params['topic']! });
    const result = await resendDeadLetters(context.cluster, await findExistingTopic(params['topic']!, context), {
      ranges: ranges?.map(({ partition, from, until }) => ({ partition, from: BigInt(from), until: BigInt(until) })),
      limit,
      again,
      allowedTopics,
      isDryRun: query.dryRun,
      shouldContinue: () => !context.closing.aborted,
    });
    return {
      ...result,
      remaining: result.remaining.map(({ partition, from, until }) => ({ partition, from: Number(from), until: Number(until) })),
    };
  },
});
