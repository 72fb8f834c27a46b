import { createPrivateKey, hash, X509Certificate } from 'node:crypto';

/** First bytes of a Java keystore in the old format JKS. */
export const jksMagic = 0xfeedfeed;
const privateKeyTag = 1;
const sha1Bytes = 20;
/** Java mixes this text into the checksum of the file. */
const checksumSalt = 'Mighty Aphrodite';

/** The content of a keystore as PEM. */
export interface JksContent {
  /** The first private key, and its certificate chain. */
  readonly key: string | undefined;
  readonly chain: readonly string[];
  /** The trusted certificates. As in Java, these are the trusted entries, and the first certificate in the chain of each key. */
  readonly trusted: readonly string[];
}

/**
 * Reads a JKS file, the default format of keytool before Java 9.
 * @param password used to verify the file. As in Java, certificates can be read without this password
 * @param keyPassword undefined to skip the private key
 * @throws Error if the file is invalid or a password is wrong
 */
export function readJks(bytes: Buffer, password: string | undefined, keyPassword: string | undefined): JksContent {
  const body = bytes.subarray(0, -sha1Bytes);
  if (password !== undefined && !sha1(encodePassword(password), Buffer.from(checksumSalt), body).equals(bytes.subarray(-sha1Bytes)))
    throw new Error('wrong checksum');
  let position = 4;
  const take = (length: number) => body.subarray(position, (position += length));
  const int = () => take(4).readUInt32BE();
  const skipText = () => take(take(2).readUInt16BE());
  const version = int();
  const certificate = () => {
    if (version === 2) skipText();
    return new X509Certificate(take(int())).toString();
  };
  const content = { key: undefined as string | undefined, chain: [] as string[], trusted: [] as string[] };
  for (let entries = int(); entries > 0; entries--) {
    const tag = int();
    skipText(); // the alias
    take(8); // the creation time
    const encrypted = tag === privateKeyTag ? take(int()) : undefined;
    const chain: string[] = [];
    for (let count = encrypted === undefined ? 1 : int(); count > 0; count--) chain.push(certificate());
    content.trusted.push(...chain.slice(0, 1));
    if (encrypted !== undefined && keyPassword !== undefined && content.key === undefined)
      Object.assign(content, { key: decryptKey(encrypted, keyPassword), chain });
  }
  return content;
}

/**
 * Decrypts the private key of a JKS file. The stored bytes are a salt, the encrypted key and a checksum. The key is encrypted by XOR with a
 * chain of SHA-1 hashes.
 */
function decryptKey(encryptedPrivateKeyInfo: Buffer, password: string): string {
  const [sequence] = splitDer(encryptedPrivateKeyInfo);
  const [data] = splitDer(splitDer(sequence)[1]);
  const secret = encodePassword(password);
  const key = Buffer.from(data.subarray(sha1Bytes, -sha1Bytes));
  let block = data.subarray(0, sha1Bytes);
  for (let index = 0; index < key.length; index++) {
    if (index % sha1Bytes === 0) block = sha1(secret, block);
    key[index]! ^= block[index % sha1Bytes]!;
  }
  if (!sha1(secret, key).equals(data.subarray(-sha1Bytes))) throw new Error('wrong password of the key');
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }) as string;
}

/** Returns the content of the first DER element, and the bytes after it. */
function splitDer(bytes: Buffer): [content: Buffer, rest: Buffer] {
  const first = bytes.readUInt8(1);
  const lengthBytes = first < 0x80 ? 0 : first - 0x80;
  const start = 2 + lengthBytes;
  const end = start + (lengthBytes === 0 ? first : bytes.readUIntBE(2, lengthBytes));
  return [bytes.subarray(start, end), bytes.subarray(end)];
}

function encodePassword(password: string): Buffer {
  return Buffer.from(password, 'utf16le').swap16();
}

function sha1(...parts: Buffer[]): Buffer {
  return hash('sha1', Buffer.concat(parts), 'buffer');
}
