import type { IncomingHttpHeaders } from 'node:http';
import type { Actor } from '#admin';
import { type CallerIdentity, isAnonymous } from '#transport';

/** Describes the login of a request that changes users or ACLs. */
export function actorOf({ principal }: CallerIdentity, { authorization = '' }: IncomingHttpHeaders): Actor {
  if (/^bearer /i.test(authorization)) return { mechanism: 'OAUTHBEARER' };
  return principal === undefined || isAnonymous(principal) ? {} : { user: principal.name };
}
