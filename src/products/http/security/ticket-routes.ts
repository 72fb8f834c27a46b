import Type from 'typebox';
import { authorize } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { text } from '../route/schemas.ts';

export const ticketRoutes: readonly Route[] = [
  jsonRoute({
    id: 'createTicket',
    method: 'POST',
    path: '/v1/tickets',
    tag: 'Security',
    changesNothing: true,
    summary: 'Create a ticket that lets a browser read topics',
    description:
      'EventSource cannot send an Authorization header. Instead, it can send a ticket in the URL: `/v1/topics/orders/records?ticket=...`. ' +
      'The ticket only gives access to the given topics, with the permissions of the user who created it. It is valid on all brokers until it expires, ' +
      'or until the password of the user changes.',
    body: Type.Object(
      {
        topics: Type.Array(text('topicName', { minLength: 1 }), {
          minItems: 1,
          maxItems: 100,
          description: 'The topics that the ticket can read',
        }),
        ttlSeconds: Type.Integer({ minimum: 1, maximum: 3600, default: 600, description: 'Seconds until the ticket expires' }),
      },
      { additionalProperties: false },
    ),
    response: Type.Object({
      ticket: Type.String({ description: 'Value of the query parameter `ticket`' }),
      expiresAt: Type.String({ format: 'date-time' }),
    }),
    async handle({ body: { topics, ttlSeconds }, headers }, context) {
      for (const topic of topics) authorize(context, 'read', { topic });
      const expiresAt = context.clock.now() + ttlSeconds * 1000;
      const ticket = await context.tickets.issue({ topics, authorization: headers.authorization }, expiresAt);
      return { ticket, expiresAt: new Date(expiresAt).toISOString() };
    },
  }),
];
