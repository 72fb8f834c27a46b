import { decodeMessageAt, InputMeter } from '../index.ts';
import { type ConsumerProtocolSubscription, consumerProtocolSubscription } from './consumer-protocol.ts';

/**
 * Protocol type that consumers send in JoinGroup. Other clients that form groups, such as Kafka Connect workers, have their own protocol
 * types and metadata formats.
 */
export const consumerProtocolType = 'consumer';

const latestKnownVersion = 3;

/**
 * Decodes the topic subscription in a consumer's JoinGroup metadata. Versions later than 3 are decoded as version 3. A subscription that
 * lacks fields of its version is decoded as the latest version that fits: @platformatic/kafka labels the fields of version 0 as version 1.
 * @returns undefined if the metadata is not even valid in version 0
 */
export function decodeSubscription(metadata: Buffer): (ConsumerProtocolSubscription & { readonly version: number }) | undefined {
  if (metadata.length < 2) return undefined;
  for (let version = Math.max(0, Math.min(metadata.readInt16BE(0), latestKnownVersion)); version >= 0; version--) {
    try {
      return { ...decodeMessageAt(consumerProtocolSubscription, version, metadata, 2, new InputMeter()).value, version };
    } catch {
      // Each version only appends fields, so try the previous one.
    }
  }
  return undefined;
}
