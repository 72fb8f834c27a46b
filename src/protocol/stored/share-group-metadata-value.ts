import { type DecodedOf, defineMessage, int32, int64 } from '../schema/index.ts';

/** The group epoch of a share group, and a hash of the metadata of its subscribed topics. */
export const shareGroupMetadataValue = defineMessage({
  name: 'ShareGroupMetadataValue',
  apiKey: 11,
  versions: '0',
  flexible: '0+',
  fields: { epoch: int32(), metadataHash: int64() },
});

export type ShareGroupMetadataValue = DecodedOf<typeof shareGroupMetadataValue>;
