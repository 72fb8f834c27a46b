import { expect, test, vi } from 'vitest';
import type { ScramCredentialsImage } from '#metadata';
import { SeededRandom } from '#platform';
import { Semaphore } from '#util';
import { PasswordVerifier } from './password-verifier.ts';
import type { ScheduleDerivation } from './sasl-server.ts';
import * as scramProof from './scram-proof.ts';
import { scramUsers } from './testing.ts';

const alice = { type: 'User', name: 'alice' };
const unlimited = <T>(derive: () => Promise<T>) => derive();

function createVerifier(credentials: () => Promise<ScramCredentialsImage>, staticUsers: Record<string, string> = {}) {
  const credentialsOf = async (user: string) =>
    [...((await credentials()).of(user) ?? [])].map(([mechanism, credential]) => ({ mechanism, credential, isStatic: false }));
  const verifier = new PasswordVerifier({ random: new SeededRandom(1), staticUsers: new Map(Object.entries(staticUsers)) });
  return {
    verify: (user: string, password: string, schedule: ScheduleDerivation) =>
      verifier.verify(user, password, schedule, () => credentialsOf(user)),
  };
}

test('users from the JAAS settings and SCRAM users can log in, but only with the correct password', async () => {
  const credentials = await scramUsers({ alice: 'secret' });
  const verifier = createVerifier(async () => credentials, { bob: 'static', empty: '' });

  expect(await verifier.verify('alice', 'secret', unlimited)).toMatchObject({ principal: alice });
  expect(await verifier.verify('bob', 'static', unlimited)).toEqual({ principal: { type: 'User', name: 'bob' } });
  for (const [user, password] of [
    ['alice', 'static'],
    ['alice', ''],
    ['bob', 'secret'],
    ['nobody', 'secret'],
    ['', ''],
  ] as const)
    expect(await verifier.verify(user, password, unlimited)).toBeUndefined();
});

test('repeated logins with a valid password need only one key derivation, until the password changes', async () => {
  const derivations = vi.spyOn(scramProof, 'isScramPassword');
  let credentials = await scramUsers({ alice: 'old' });
  const verifier = createVerifier(async () => credentials);
  const slot = new Semaphore(1);

  await Promise.all([1, 2].map(() => verifier.verify('alice', 'old', (derive) => slot.run(derive))));
  await verifier.verify('alice', 'old', unlimited);
  expect(derivations).toHaveBeenCalledTimes(1);

  credentials = await scramUsers({ alice: 'new' });
  expect(await verifier.verify('alice', 'old', unlimited)).toBeUndefined();
  expect(await verifier.verify('alice', 'new', unlimited)).toMatchObject({ principal: alice });
});

test('a deleted user cannot log in, even if the verifier has cached the password', async () => {
  let credentials = await scramUsers({ alice: 'secret' });
  const verifier = createVerifier(async () => credentials);
  await verifier.verify('alice', 'secret', unlimited);

  credentials = await scramUsers({});

  expect(await verifier.verify('alice', 'secret', unlimited)).toBeUndefined();
});

test('no key is derived from a password if the login throttle rejects the attempt', async () => {
  const derivations = vi.spyOn(scramProof, 'isScramPassword').mockClear();
  const verifier = createVerifier(async () => scramUsers({}));
  const refused = new Error('no slot');

  await expect(verifier.verify('alice', 'guess', () => Promise.reject(refused))).rejects.toBe(refused);
  expect(derivations).not.toHaveBeenCalled();
});
