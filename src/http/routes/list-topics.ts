import { userTopics } from '../partitions.ts';
import { type HttpResponse, type RouteContext, refreshTopics, waitUntilReady } from './context.ts';

/** GET /list-topics */
export async function listTopicsRoute(context: RouteContext): Promise<HttpResponse> {
  await waitUntilReady(context);
  await refreshTopics(context);
  const topics = userTopics(context).map(({ name }) => name);
  return { status: 200, json: JSON.stringify({ topics }) };
}
