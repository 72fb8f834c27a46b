import { readIntegerParameter, readStringParameter } from '../input.ts';
import { readMessage } from '../message-reader.ts';
import { findPartition } from '../partitions.ts';
import { HttpProblem } from '../problem.ts';
import { authorize, findExistingTopic, type HttpResponse, type RouteContext, waitUntilReady } from './context.ts';

const noContentResponse: HttpResponse = { status: 204 };

/** GET /consume?topic=test&partition=1&offset=0 */
export async function consumeRoute(query: Readonly<Record<string, unknown>>, context: RouteContext): Promise<HttpResponse> {
  const name = readStringParameter(query, 'topic');
  const partition = Number(readIntegerParameter(query, 'partition'));
  const offset = readIntegerParameter(query, 'offset');
  if (offset < 0n) throw new HttpProblem(400, 'INVALID_REQUEST', `The parameter "offset" must be 0 or more, not ${offset}.`);
  await waitUntilReady(context);
  authorize(context, 'read', { topic: name });
  const topic = await findExistingTopic(name, context);
  findPartition(topic, partition);
  const reading = await readMessage(context, topic, partition, offset);
  if (reading === 'past-the-end') return noContentResponse;
  return { status: 200, json: `{"offset":${offset},"message":${JSON.stringify(reading.message)}}` };
}
