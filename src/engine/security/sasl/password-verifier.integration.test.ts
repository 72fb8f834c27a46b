import { expect, test, vi } from 'vitest';
import type { ScramCredentialsImage } from '#metadata';
import { SeededRandom } from '#platform';
import { Semaphore } from '#util';
import { PasswordVerifier } from './password-verifier.ts';
import * as scramProof from './scram-proof.ts';
import { scramUsers } from './testing.ts';

const alice = { type: 'User', name: 'alice' };
const unlimited = <T>(derive: () => Promise<T>) => derive();

function createVerifier(credentials: () => Promise<ScramCredentialsImage>, staticUsers: Record<string, string> = {}): PasswordVerifier {
  const credentialsOf = async (user: string) =>
    [...((await credentials()).of(user) ?? [])].map(([mechanism, credential]) => ({ mechanism, credential, isStatic: false }));
  return new PasswordVerifier({ random: new SeededRandom(1), staticUsers: new Map(Object.entries(staticUsers)), credentialsOf });
}

test('users of the JAAS settings and SCRAM users log in with their passwords only', async () => {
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

test('a valid password needs one key derivation, until it changes', async () => {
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

test('a deleted user cannot log in with a remembered password', async () => {
  let credentials = await scramUsers({ alice: 'secret' });
  const verifier = createVerifier(async () => credentials);
  await verifier.verify('alice', 'secret', unlimited);

  credentials = await scramUsers({});

  expect(await verifier.verify('alice', 'secret', unlimited)).toBeUndefined();
});

test('a password that gets no slot costs no key derivation', async () => {
  const derivations = vi.spyOn(scramProof, 'isScramPassword').mockClear();
  const verifier = createVerifier(async () => scramUsers({}));
  const refused = new Error('no slot');

  await expect(verifier.verify('alice', 'guess', () => Promise.reject(refused))).rejects.toBe(refused);
  expect(derivations).not.toHaveBeenCalled();
});
