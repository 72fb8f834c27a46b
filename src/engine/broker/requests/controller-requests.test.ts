import { expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { anonymous } from '#transport';
import type { Caller } from './caller.ts';
import { forwardToController } from './controller-requests.ts';

test('a forwarded request that gets no response from the controller fails with a network error, not an internal error', async () => {
  const channel = { send: async () => ({ errorCode: 'NONE', responseData: null }) };

  const forwarded = forwardToController(channel as never, Buffer.alloc(0), 'ElectLeaders', { principal: anonymous } as Caller);

  await expect(forwarded).rejects.toBeInstanceOf(NetworkError);
});

test('a forwarded request that an older controller cannot read fails as unsupported, not as invalid', async () => {
  const channel = { send: async () => ({ errorCode: 'INVALID_REQUEST', responseData: null }) };

  const forwarded = forwardToController(channel as never, Buffer.alloc(0), 'AlterClusterGoals', { principal: anonymous } as Caller);

  await expect(forwarded).rejects.toMatchObject({ errorName: 'UNSUPPORTED_VERSION' });
});
