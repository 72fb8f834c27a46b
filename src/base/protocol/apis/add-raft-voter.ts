import { array, bool, defineApi, errorCode, int32, type RequestOf, type ResponseInput, string, uint16, uuid } from '../schema/index.ts';

/** AddRaftVoter: adds a controller to the voters of the metadata quorum (KIP-853). */
export const addRaftVoter = defineApi({
  key: 80,
  name: 'AddRaftVoter',
  versions: '0-1',
  flexible: '0+',
  listeners: ['controller', 'broker'],
  request: {
    clusterId: string('identifier', { nullable: '0+' }),
    timeoutMs: int32(),
    voterId: int32(),
    voterDirectoryId: uuid(),
    listeners: array({ name: string('identifier'), host: string('identifier'), port: uint16() }),
    ackWhenCommitted: bool({ versions: '1+', default: true }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', ignorable: true }),
  },
});

export type AddRaftVoterRequest = RequestOf<typeof addRaftVoter>;
export type AddRaftVoterResponseInput = ResponseInput<typeof addRaftVoter>;
