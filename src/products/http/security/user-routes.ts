import Type from 'typebox';
import { findUsers, removeCredentials, scramMechanisms, setPassword } from '#admin';
import { maxScramIterations, minScramIterations } from '#metadata';
import { SystemRandom } from '#platform';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { oneOf, text } from '../route/schemas.ts';
import { actorOf } from './actor.ts';

const mechanism = oneOf(scramMechanisms);

export const userRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listUsers',
    method: 'GET',
    path: '/v1/users',
    tag: 'Security',
    summary: 'List the users who can log in with a password that is stored in the cluster',
    response: Type.Object({
      users: Type.Array(
        Type.Object({
          user: Type.String(),
          credentials: Type.Array(Type.Object({ mechanism: Type.String(), iterations: Type.Integer() })),
        }),
      ),
    }),
    async handle(_, { cluster }) {
      const users = await findUsers(cluster, []);
      return {
        users: users.map(({ name, credentials }) => ({
          user: name,
          credentials: credentials.map((credential) => ({ mechanism: credential.mechanism, iterations: credential.iterations })),
        })),
      };
    },
  }),
  jsonRoute({
    id: 'setUser',
    method: 'PUT',
    path: '/v1/users/{user}',
    tag: 'Security',
    summary: 'Add a user, or change the password',
    description:
      'The cluster stores only keys that are derived from the password (SCRAM). Use HTTPS, because the request contains the password itself. ' +
      'A changed password ends the connections that have logged in with the old one.',
    body: Type.Object({
      password: text('text', { minLength: 1 }),
      mechanisms: Type.Optional(Type.Array(mechanism, { minItems: 1, maxItems: 10, description: 'Default: all' })),
      iterations: Type.Optional(Type.Integer({ minimum: minScramIterations, maximum: maxScramIterations, default: minScramIterations })),
    }),
    response: Type.Object({
      user: Type.String(),
      created: Type.Boolean({ description: 'Whether the user is new' }),
      mechanisms: Type.Array(mechanism),
    }),
    target: {
      noun: 'user',
      facts: 'only `*`',
      read: async ({ params }, { cluster }) => ((await findUsers(cluster, [params['user']!])).length > 0 ? {} : undefined),
    },
    async handle({ params, body, headers }, { cluster, client }) {
      const { password, mechanisms = scramMechanisms, iterations = minScramIterations } = body;
      const user = params['user']!;
      const existed = (await findUsers(cluster, [user])).length > 0;
      await setPassword(
        cluster,
        { user, password, mechanisms: [...new Set(mechanisms)], iterations, random: new SystemRandom() },
        actorOf(client, headers),
      );
      return { user, created: !existed, mechanisms: [...new Set(mechanisms)] };
    },
  }),
  jsonRoute({
    id: 'deleteUser',
    method: 'DELETE',
    path: '/v1/users/{user}',
    tag: 'Security',
    summary: 'Remove a user',
    description:
      'The ACLs and quotas of the user remain, and apply again if a user with this name is added. The last admin cannot be removed.',
    async handle({ params, headers }, { cluster, client }) {
      const name = params['user']!;
      const [user] = await findUsers(cluster, [name]);
      if (user === undefined) throw new HttpProblem(404, 'RESOURCE_NOT_FOUND', `User ${JSON.stringify(name)} does not exist.`);
      const credentials = user.credentials.map(({ mechanism }) => ({ name, mechanism }));
      await removeCredentials(cluster, credentials, actorOf(client, headers));
      return undefined;
    },
  }),
];
