import Type from 'typebox';
import { CopyRejected, isFenced, waitForOpenTransaction } from '#client';
import { copyRecords, startCopy } from '#migrate/copy/index.ts';
import { KafkaError } from '#protocol';
import { commandLine, UserError } from '#util';
import { HttpProblem, invalidRequestError, toHttpProblem } from '../errors/problem.ts';
import { ProblemDetails, problemDetails } from '../errors/problem-format.ts';
import { memoryUsedUpError } from '../request/body-memory.ts';
import { onResponseEnd } from '../request/response-end.ts';
import { authorize, findExistingTopic } from '../route/context.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { text } from '../route/schemas.ts';

const progressIntervalMs = 250;
const copyGroupOf = (target: string) => `copy-to-${target}`;

const CopyProgress = Type.Object(
  {
    group: Type.String({ description: 'The group with the progress. You can delete it when the copy is complete' }),
    copied: Type.Integer({ description: 'Number of records that this request has written' }),
    part: Type.Number({ description: 'From 0 to 1: the part of its offsets that this request has read' }),
    note: Type.Optional(Type.String({ description: 'The latest warning, for example about a partition without a leader' })),
    complete: Type.Optional(Type.Boolean({ description: 'True in the last line, if the target has all records' })),
    error: Type.Optional(ProblemDetails),
  },
  { title: 'CopyProgress' },
);

export const copyRoute: Route = rawRoute({
  id: 'copyRecords',
  method: 'POST',
  path: '/v1/topics/{topic}/records/copy',
  tag: 'Records',
  quota: 'produced',
  summary: 'Copy the records of a topic to a new topic',
  description:
    'Works like `topic copy`, and sends its progress as lines of JSON. The copy has succeeded only if the last line has `complete`. ' +
    'It stops when the client disconnects. The same request then continues it, because the group `copy-to-TARGET` has its progress.',
  body: Type.Object(
    { to: text('topicName', { description: 'An empty topic with at least as many partitions' }) },
    { examples: [{ to: 'orders-copy' }] },
  ),
  responses: { 'application/x-ndjson': CopyProgress },
  async handle({ params, body: { to } }, context, _request, reply) {
    const { cluster, clock, memory, quota, closing, log } = context;
    const name = copyGroupOf(to);
    authorize(context, 'read', { topic: params['topic']! });
    authorize(context, 'write', { topic: to });
    if (to === params['topic']) throw invalidRequestError('A topic cannot be copied onto itself.');
    const source = { cluster, topic: await findExistingTopic(params['topic']!, context) };
    const target = { cluster, topic: await findExistingTopic(to, context) };
    const progress = { part: 0, note: undefined as string | undefined };
    const note = (line: string) => (progress.note = line);
    // After Cancel, the previous request may still be committing.
    await waitForOpenTransaction(cluster, name);
    const options = {
      source,
      target,
      name,
      mayAppend: false,
      compression: 'none',
      follows: false,
      isClone: true,
      groups: [],
      note,
    } as const;
    const started = await startCopy(options).catch((error: Error) => Promise.reject(explain(error, to)));
    if (memory.isScarce) throw memoryUsedUpError('Retry when another copy has ended.');

    const response = reply.hijack().raw;
    response.writeHead(200, { ...(reply.getHeaders() as Record<string, string>), 'content-type': 'application/x-ndjson' });
    const line = (end?: object) => `${JSON.stringify({ group: name, copied: started.copy.producer.written, ...progress, ...end })}\n`;
    const timer = clock.every(progressIntervalMs, () => void (response.writableNeedDrain || response.write(line())));
    const stopped = Promise.withResolvers<void>();
    const state = { isClosed: false };
    const stop = () => {
      state.isClosed = true;
      stopped.resolve();
    };
    onResponseEnd(response, stop);
    closing.addEventListener('abort', stop);
    // The buffers of a copy have a fixed size. This share lets a user run three copies at a time.
    const heldBytes = Math.floor(memory.limitBytes / 4);
    memory.add(heldBytes);
    try {
      await copyRecords(started, stopped.promise, (offsets, bytes) => {
        progress.part = offsets / started.total;
        quota.countRequest(bytes);
        return quota.countAndWait(0, state);
      });
      response.end(line({ complete: !state.isClosed }));
    } catch (error) {
      response.end(line({ error: JSON.parse(String(problemDetails.serialize(toHttpProblem(explain(error as Error, to), log)))) }));
    } finally {
      timer.cancel();
      memory.release(heldBytes);
      closing.removeEventListener('abort', stop);
    }
  },
});

/** Replaces the errors of a copy that speak of the command's flags, or that lack the way out. */
function explain(error: Error, to: string): Error {
  const failed = (message: string) => new HttpProblem(409, 'COPY_FAILED', message);
  if (error instanceof CopyRejected) return failed(`${to} already has records that this copy has not written. Copy to a new topic.`);
  if (error instanceof UserError) return failed(error.message);
  if (!(error instanceof KafkaError)) return error;
  if (isFenced(error)) return failed(`Another copy to ${to} has started, or the transaction of this one has ended. Continue the copy.`);
  if (!error.errorName.endsWith('_AUTHORIZATION_FAILED')) return error;
  const name = copyGroupOf(to);
  const command = commandLine`acl add --user=NAME --producer --consumer --topic=${to} --group=${name} --transactional-id=${name} --bootstrap-server=HOST:PORT`;
  return new KafkaError(error.errorName, `${error.message}. An administrator can allow the copy with "${command}"`);
}
