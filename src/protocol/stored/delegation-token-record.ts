import { array, defineMessage, int64, string } from '../schema/index.ts';

/** Creates a delegation token, or changes its expiry time. */
export const delegationTokenRecord = defineMessage({
  name: 'DelegationTokenRecord',
  apiKey: 10,
  versions: '0',
  flexible: '0+',
  fields: {
    owner: string(),
    requester: string(),
    renewers: array(string()),
    issueTimestamp: int64(),
    maxTimestamp: int64(),
    expirationTimestamp: int64(),
    tokenId: string(),
  },
});
