import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { type ScramCredential, type ScramMechanism, scramHashes, scramKeysOf } from '#metadata';
import { saltPassword } from '../scram.ts';

/** Verifies a password against a SCRAM credential. Takes milliseconds in Node's thread pool. */
export async function isScramPassword(password: string, mechanism: ScramMechanism, credential: ScramCredential): Promise<boolean> {
  const { salt, iterations, storedKey } = credential;
  return isEqual(scramKeysOf(await saltPassword({ password, mechanism, iterations, salt }), mechanism).storedKey, storedKey);
}

/** Whether the proof of a client shows that it knows the password (RFC 5802, section 3). */
export function isClientProof(proof: Buffer, mechanism: ScramMechanism, storedKey: Buffer, authMessage: string): boolean {
  const signature = sign(mechanism, storedKey, authMessage);
  if (proof.length !== signature.length) return false;
  const clientKey = Buffer.from(signature.map((byte, index) => byte ^ proof[index]!));
  return isEqual(createHash(scramHashes[mechanism].name).update(clientKey).digest(), storedKey);
}

export function sign(mechanism: ScramMechanism, key: Buffer, text: string): Buffer {
  return createHmac(scramHashes[mechanism].name, key).update(text).digest();
}

/** Compares in constant time, so that an attacker cannot learn the key from response times (CVE-2021-38153). */
function isEqual(a: Buffer, b: Buffer): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}
