import { decodeMessageAt, InputMeter } from '../index.ts';
import { type ConsumerProtocolSubscription, consumerProtocolSubscription } from './consumer-protocol.ts';

/**
 * Protocol type that consumers send in JoinGroup. Other clients that form groups, such as Kafka Connect workers, have their own protocol
 * types and metadata formats.
 */
export const consumerProtocolType = 'consumer';

const latestKnownVersion = 3;

/**
 * Decodes the topic subscription in a consumer's JoinGroup metadata. Versions later than 3 are decoded as version 3. If decoding fails,
 * earlier versions are tried. This is needed because @platformatic/kafka declares version 1, but sends only the fields of version 0.
 * @returns undefined if the metadata is not even valid in version 0
 */
export function decodeSubscription(metadata: Buffer): (ConsumerProtocolSubscription & { readonly version: number }) | undefined {
  if (metadata.length < 2) return undefined;
  for (let version = Math.max(0, Math.min(metadata.readInt16BE(0), latestKnownVersion)); version >= 0; version--) {
    try {
      return { ...decodeMessageAt(consumerProtocolSubscription, version, metadata, 2, new InputMeter()).value, version };
    } catch {
      // Try the previous version. Its fields are a prefix of this version's fields, because new versions only append fields.
    }
  }
  return undefined;
}
