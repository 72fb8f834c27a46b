import { parseBody, readInteger, readString } from '../input.ts';
import { findPartition } from '../partitions.ts';
import { authorize, findExistingTopic, type HttpResponse, type RouteContext, waitUntilReady } from './context.ts';

/** POST /produce {"topic":"test","partition":1,"message":"Hello"} */
export async function produceRoute(bytes: Buffer, context: RouteContext): Promise<HttpResponse> {
  const body = parseBody(bytes);
  const name = readString(body, 'topic');
  const partition = readInteger(body, 'partition');
  const message = readString(body, 'message');
  if (!context.server.readiness().ready) await waitUntilReady(context);
  authorize(context, 'write', { topic: name });
  const topic = await findExistingTopic(name, context);
  findPartition(topic, partition);
  const offset = await context.producer.produce(context.caller, topic, partition, message);
  return { status: 200, json: `{"offset":${offset}}` };
}
