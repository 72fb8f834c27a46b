import Type from 'typebox';
import { invalidRequestError } from '../errors/problem.ts';
import { originalApi } from '../route/apis.ts';
import { authorize, findExistingTopic } from '../route/context.ts';
import { findPartition } from '../route/partitions.ts';
import { rawRoute } from '../route/route.ts';
import { nullable, text } from '../route/schemas.ts';
import { readMessage } from './message-reader.ts';

export const consumeRoute = rawRoute({
  id: 'consume',
  method: 'GET',
  path: '/consume',
  api: originalApi,
  summary: 'Read the message at an offset',
  quota: 'fetched',
  // The numeric parameters are declared as strings. Offsets have 64 bits, and the automatic conversion to numbers would also accept 0x10
  // and 1e3.
  query: Type.Object({
    topic: text('topicName', { minLength: 1, 'x-error': 'UNKNOWN_TOPIC_OR_PARTITION' }),
    partition: text('identifier', { pattern: '^-?[0-9]{1,19}$' }),
    offset: text('identifier', { pattern: '^[0-9]{1,19}$' }),
  }),
  responses: { 'application/json': Type.Object({ offset: Type.Integer(), message: nullable(Type.String()) }) },
  async handle({ query }, context, _request, reply) {
    const [partition, offset] = [Number(query.partition), BigInt(query.offset)];
    if (BigInt.asIntN(64, offset) !== offset) throw invalidRequestError('Parameter "offset" is outside the 64-bit range.');
    authorize(context, 'read', { topic: query.topic });
    const topic = await findExistingTopic(query.topic, context);
    findPartition(topic, partition);
    const reading = await readMessage(context, topic, partition, offset);
    if (reading === 'past-the-end') return reply.code(204).send();
    return `{"offset":${offset},"message":${JSON.stringify(reading.message)}}`;
  },
});
