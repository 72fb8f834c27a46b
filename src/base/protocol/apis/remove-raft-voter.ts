import { defineApi, errorCode, int32, type RequestOf, type ResponseInput, string, uuid } from '../schema/index.ts';

/** RemoveRaftVoter: removes a controller from the voters of the metadata quorum (KIP-853). */
export const removeRaftVoter = defineApi({
  key: 81,
  name: 'RemoveRaftVoter',
  versions: '0',
  flexible: '0+',
  listeners: ['controller', 'broker'],
  request: { clusterId: string('identifier', { nullable: '0+' }), voterId: int32(), voterDirectoryId: uuid() },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', ignorable: true }),
  },
});

export type RemoveRaftVoterRequest = RequestOf<typeof removeRaftVoter>;
export type RemoveRaftVoterResponseInput = ResponseInput<typeof removeRaftVoter>;
