import Type from 'typebox';
import { originalApi } from '../route/apis.ts';
import { authorize, findExistingTopic } from '../route/context.ts';
import { findPartition } from '../route/partitions.ts';
import { rawRoute } from '../route/route.ts';
import { text } from '../route/schemas.ts';

export const produceRoute = rawRoute({
  id: 'produce',
  method: 'POST',
  path: '/produce',
  api: originalApi,
  summary: 'Write a message to a partition',
  quota: 'produced',
  body: Type.Object(
    { topic: text('topicName', { 'x-error': 'UNKNOWN_TOPIC_OR_PARTITION' }), partition: Type.Integer(), message: text('data') },
    { examples: [{ topic: 'test', partition: 1, message: 'Hello' }] },
  ),
  responses: { 'application/json': Type.Object({ offset: Type.Integer() }) },
  async handle({ body: { topic: name, partition, message } }, context) {
    authorize(context, 'write', { topic: name });
    const topic = await findExistingTopic(name, context);
    findPartition(topic, partition);
    return `{"offset":${await context.producer.produce(context.caller, topic, partition, message)}}`;
  },
});
