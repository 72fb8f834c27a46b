import { createCipheriv, createDecipheriv, createHash, createHmac, createSecretKey, type KeyObject } from 'node:crypto';
import type { Random } from '#platform';
import { crc32c } from '#protocol';
import { BucketError } from './errors.ts';

const formatVersion = 1;
const headerBytes = 8;
const nonceBytes = 12;
const tagBytes = 16;
const checksumBytes = 4;

/** Where a block is stored. A block that is read from another place counts as damaged. */
export interface BlockPlace {
  readonly object: string;
  readonly position: number;
}

/**
 * Protects each block in a bucket with a checksum, and encrypts it if there is a key.
 *
 *     'KLB', version, key id (0 without a key) | content, or: nonce, AES-256-GCM of the content, tag | CRC-32C
 *
 * The checksum needs no key. So damage and a wrong key cause different errors.
 */
export class Seal {
  readonly #key: KeyObject | undefined;
  readonly #random: Random;
  readonly #header = Buffer.from([...Buffer.from('KLB'), formatVersion, 0, 0, 0, 0]);

  /** Caches the key of the last object, because a pack can have thousands of blocks. */
  #lastObjectKey: { readonly object: string; readonly key: KeyObject } | undefined;

  /** @param key at least 32 random bytes */
  constructor(key: Buffer | undefined, random: Random) {
    this.#key = key && createSecretKey(key);
    this.#random = random;
    if (key !== undefined) this.#header.writeInt32BE(this.#derive('key id').readInt32BE(0) | 1, 4);
  }

  /** How much larger a block is than its content. */
  get overheadBytes(): number {
    return headerBytes + checksumBytes + (this.#key === undefined ? 0 : nonceBytes + tagBytes);
  }

  /** Returns an eight-byte hash of a text and the id of the encryption key. */
  fingerprint(text: string): Buffer {
    return createHash('sha256').update(this.#header).update(text).digest().subarray(0, 8);
  }

  /** Builds a block from its content. @returns the header, the body and the checksum. Without a key, the body is `content` itself */
  seal(content: Buffer, place: BlockPlace): Buffer[] {
    const body = this.#key === undefined ? content : this.#encrypt(content, place);
    const checksum = Buffer.allocUnsafe(checksumBytes);
    checksum.writeInt32BE(checksumOf(this.#header, body, place));
    return [this.#header, body, checksum];
  }

  /**
   * @returns the content; undefined if the block is damaged
   * @throws BucketError if the block needs another key, or a later version of this program
   */
  open(block: Buffer, place: BlockPlace): Buffer | undefined {
    if (block.length < headerBytes + checksumBytes) return undefined;
    const header = block.subarray(0, headerBytes);
    const body = block.subarray(headerBytes, -checksumBytes);
    if (block.readInt32BE(block.length - checksumBytes) !== checksumOf(header, body, place)) return undefined;
    if (!header.equals(this.#header)) throw new BucketError(this.#describeMismatch(header));
    return this.#key === undefined ? body : this.#decrypt(body, place);
  }

  #encrypt(content: Buffer, { object, position }: BlockPlace): Buffer {
    const nonce = this.#random.bytes(nonceBytes);
    const cipher = createCipheriv('aes-256-gcm', this.#keyOf(object), nonce).setAAD(Buffer.from(String(position)));
    return Buffer.concat([nonce, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
  }

  #decrypt(body: Buffer, { object, position }: BlockPlace): Buffer | undefined {
    try {
      const decipher = createDecipheriv('aes-256-gcm', this.#keyOf(object), body.subarray(0, nonceBytes), { authTagLength: tagBytes });
      decipher.setAAD(Buffer.from(String(position))).setAuthTag(body.subarray(-tagBytes));
      const content = decipher.update(body.subarray(nonceBytes, -tagBytes));
      decipher.final();
      return content;
    } catch {
      return undefined;
    }
  }

  /**
   * Returns the encryption key for one object. Each object has its own key, because random nonces are safe only for 2^32 blocks per key.
   */
  #keyOf(object: string): KeyObject {
    if (this.#lastObjectKey?.object !== object) this.#lastObjectKey = { object, key: createSecretKey(this.#derive(object)) };
    return this.#lastObjectKey.key;
  }

  #derive(purpose: string): Buffer {
    return createHmac('sha256', this.#key!).update(purpose).digest();
  }

  #describeMismatch(header: Buffer): string {
    if (header[3] !== formatVersion) return `the backup has format version ${header[3]}. Use a newer version of this program`;
    if (this.#key === undefined) return 'the backup is encrypted. Pass its key with --bucket-key-file';
    if (header.readInt32BE(4) === 0)
      return 'the backup is not encrypted. Remove --bucket-key-file. To encrypt it, see `kafka-lite-cluster backup copy --help`';
    return 'the backup is encrypted with another key. Pass that key with --bucket-key-file';
  }
}

function checksumOf(header: Buffer, body: Buffer, { object, position }: BlockPlace): number {
  return crc32c(body) ^ crc32c(Buffer.concat([header, Buffer.from(`${object}@${position}`)]));
}
