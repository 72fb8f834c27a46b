import Type from 'typebox';
import { HttpProblem } from '../errors/problem.ts';
import { originalApi } from '../route/apis.ts';
import { authorize } from '../route/context.ts';
import { rawRoute } from '../route/route.ts';
import { oneOf } from '../route/schemas.ts';

const openMetricsContentType = 'application/openmetrics-text';

export const metricsRoute = rawRoute({
  id: 'readMetrics',
  method: 'GET',
  path: '/metrics',
  api: originalApi,
  summary: 'Metrics of this broker for Prometheus',
  description: 'The header `Accept` selects the format of Prometheus or OpenMetrics.',
  quota: 'exempt',
  worksWithoutController: true,
  query: Type.Object({ detail: Type.Optional(oneOf(['partition'])) }),
  responses: { 'text/plain': Type.String(), [openMetricsContentType]: Type.String() },
  async handle({ query: { detail }, headers: { accept = '' } }, context, _request, reply) {
    authorize(context, 'describe', 'cluster');
    const metrics = await context.metrics();
    if (metrics === undefined) throw new HttpProblem(404, 'NOT_FOUND', 'This process runs no broker. Read /metrics of a broker instead.');
    const { contentType, text } = await metrics.read({
      detail,
      format: accept.includes(openMetricsContentType) ? 'openmetrics' : 'prometheus',
    });
    reply.header('content-type', contentType);
    return text;
  },
});
