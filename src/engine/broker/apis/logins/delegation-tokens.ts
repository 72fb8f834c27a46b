import { createDelegationToken } from '#protocol/apis/create-delegation-token.ts';
import { describeDelegationToken } from '#protocol/apis/describe-delegation-token.ts';
import { expireDelegationToken } from '#protocol/apis/expire-delegation-token.ts';
import { renewDelegationToken } from '#protocol/apis/renew-delegation-token.ts';
import { isAnonymous, type Principal } from '#transport';
import { type Context, handler } from '../../requests/handler.ts';

/**
 * The error for a delegation token request. An unauthenticated client is told that the request is not allowed, as in Kafka. Other clients
 * are told that delegation tokens are disabled, as in Kafka without `delegation.token.secret.key`.
 */
function rejection({ caller }: Context) {
  const errorCode = isAnonymous(caller.principal) ? 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED' : 'DELEGATION_TOKEN_AUTH_DISABLED';
  return { throttleTimeMs: 0, errorCode } as const;
}

/**
 * Whether the caller may create a token for this owner. Returns true for an unauthenticated caller, because a separate check rejects that
 * caller with a different error.
 */
function mayCreateFor(owner: Principal, { caller }: Context): boolean {
  const { type, name } = caller.principal;
  if (isAnonymous(caller.principal) || (owner.type === type && owner.name === name)) return true;
  return caller.may('create-tokens', { user: `${owner.type}:${owner.name}` });
}

/** CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken: always return an error. */
export const delegationTokenHandlers = [
  handler(createDelegationToken, { versions: '1-3', access: 'per resource' }, (request, context) => {
    const requester = context.caller.principal;
    const { ownerPrincipalType, ownerPrincipalName } = request;
    const owner: Principal = ownerPrincipalName ? { type: ownerPrincipalType ?? '', name: ownerPrincipalName } : requester;
    return {
      ...rejection(context),
      ...(mayCreateFor(owner, context) ? {} : { errorCode: 'DELEGATION_TOKEN_AUTHORIZATION_FAILED' as const }),
      principalType: owner.type,
      principalName: owner.name,
      ...(context.apiVersion < 3 ? {} : { tokenRequesterPrincipalType: requester.type, tokenRequesterPrincipalName: requester.name }),
      issueTimestampMs: -1n,
      expiryTimestampMs: -1n,
      maxTimestampMs: -1n,
      tokenId: '',
      hmac: Buffer.alloc(0),
    };
  }),
  handler(renewDelegationToken, { versions: '1-2', access: 'per resource' }, (_, context) => ({
    ...rejection(context),
    expiryTimestampMs: -1n,
  })),
  handler(expireDelegationToken, { versions: '1-2', access: 'per resource' }, (_, context) => ({
    ...rejection(context),
    expiryTimestampMs: -1n,
  })),
  handler(describeDelegationToken, { versions: '1-3', access: 'per resource' }, (_, context) => ({ ...rejection(context), tokens: [] })),
];
