// Load this file only with import(): most brokers do not need the library.
import { createDecipheriv, createPrivateKey, hash } from 'node:crypto';
import forge from 'node-forge';
import { derivePkcs12Bytes, type KeyDerivation } from './pkcs12.ts';

type Decrypt = (encrypted: Buffer, derivation: KeyDerivation) => Buffer;

/** The PKCS#8 ciphers that Java supports but Node's OpenSSL does not, by OID. `openssl pkcs8 -v1` writes keys with these ciphers. */
const ciphers: Readonly<Record<string, Decrypt>> = {
  '1.2.840.113549.1.5.3': decryptMd5Des,
  '1.2.840.113549.1.12.1.1': sha1Rc4(128),
  '1.2.840.113549.1.12.1.2': sha1Rc4(40),
  '1.2.840.113549.1.12.1.5': sha1Rc2(128),
  '1.2.840.113549.1.12.1.6': sha1Rc2(40),
};

/**
 * Maximum iteration count of a key derivation, so that decrypting a key cannot block the event loop for long. OpenSSL writes keys with 2048
 * iterations, and Java with 10,000.
 */
const maxIterations = 100_000;

/**
 * Decrypts a PKCS#8 key with a legacy cipher.
 * @returns the key as PEM; undefined if it has another cipher or too many iterations
 * @throws for a wrong password or a corrupt key
 */
export function decryptLegacyKey(der: Buffer, password: string): string | undefined {
  const [algorithm, encrypted] = fieldsOf(forge.asn1.fromDer(der.toString('latin1')));
  const [oid, parameters] = fieldsOf(algorithm!);
  const decrypt = ciphers[forge.asn1.derToOid(toForge(bytesOf(oid!)))];
  if (decrypt === undefined) return undefined;
  const [salt, count] = fieldsOf(parameters!).map(bytesOf);
  const iterations = count!.readUIntBE(0, count!.length);
  if (iterations > maxIterations) return undefined;
  const key = decrypt(bytesOf(encrypted!), { password, salt: salt!, iterations });
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }).toString();
}

const fieldsOf = ({ value }: forge.asn1.Asn1) => value as forge.asn1.Asn1[];
const bytesOf = ({ value }: forge.asn1.Asn1) => Buffer.from(value as string, 'latin1');
const toForge = (bytes: Buffer) => forge.util.createBuffer(bytes.toString('latin1'));

/** PBES1 (RFC 8018, section 6.1). */
function decryptMd5Des(encrypted: Buffer, { password, salt, iterations }: KeyDerivation): Buffer {
  let derived: Buffer = Buffer.concat([Buffer.from(password), salt]);
  for (let round = 0; round < iterations; round++) derived = hash('md5', derived, 'buffer');
  // Triple DES with three equal keys is DES.
  const cipher = createDecipheriv('des-ede3-cbc', Buffer.alloc(24, derived.subarray(0, 8)), derived.subarray(8));
  return Buffer.concat([cipher.update(encrypted), cipher.final()]);
}

function sha1Rc2(keyBits: number): Decrypt {
  return (encrypted, derivation) => {
    const cipher = forge.rc2.createDecryptionCipher(derivePkcs12Bytes(derivation, 'key', keyBits / 8).toString('latin1'), keyBits);
    cipher.start(derivePkcs12Bytes(derivation, 'iv', 8).toString('latin1'));
    cipher.update(toForge(encrypted));
    cipher.finish();
    return Buffer.from(cipher.output.getBytes(), 'latin1');
  };
}

/** Implements RC4 decryption here, because neither Node nor node-forge provides it. */
function sha1Rc4(keyBits: number): Decrypt {
  return (encrypted, derivation) => {
    const key = derivePkcs12Bytes(derivation, 'key', keyBits / 8);
    const state = Uint8Array.from({ length: 256 }, (_, index) => index);
    let other = 0;
    const mix = (index: number, keyByte: number) => {
      other = (other + state[index]! + keyByte) % 256;
      [state[index], state[other]] = [state[other]!, state[index]!];
      return state[(state[index]! + state[other]!) % 256]!;
    };
    for (let index = 0; index < 256; index++) mix(index, key[index % key.length]!);
    other = 0;
    return Buffer.from(encrypted.map((byte, position) => byte ^ mix((position + 1) % 256, 0)));
  };
}
