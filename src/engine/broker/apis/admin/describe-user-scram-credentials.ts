import { type ScramCredentialsImage, scramMechanismCodes } from '#metadata';
import type { ResponseInput } from '#protocol';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type UserResult = ResponseInput<typeof describeUserScramCredentials>['results'][number];

/** DescribeUserScramCredentials: returns the mechanisms and iterations of all users, or of the users in the request. */
export const handleDescribeUserScramCredentials = handler(
  describeUserScramCredentials,
  {
    versions: '0',
    access: 'describe cluster',
    afterCatchUp: true,
  },
  ({ users }, _context, { image }: AdminDependencies): ResponseInput<typeof describeUserScramCredentials> => {
    const names = users === null || users.length === 0 ? image().scramCredentials.users() : users.map(({ name }) => name);
    const byName = Map.groupBy(names, (name) => name);
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      errorMessage: '',
      results: Array.from(byName, ([user, { length }]) => describeUser(image().scramCredentials, user, length)),
    };
  },
);

function describeUser(credentials: ScramCredentialsImage, user: string, count: number): UserResult {
  const found = credentials.of(user);
  if (count > 1)
    return { user, errorCode: 'DUPLICATE_RESOURCE', errorMessage: `the request contains user ${user} more than once`, credentialInfos: [] };
  if (found === undefined)
    return { user, errorCode: 'RESOURCE_NOT_FOUND', errorMessage: `user ${user} has no SCRAM credentials`, credentialInfos: [] };
  const credentialInfos = Array.from(found, ([mechanism, { iterations }]) => ({ mechanism: scramMechanismCodes[mechanism], iterations }));
  return { user, errorCode: 'NONE', errorMessage: '', credentialInfos };
}
