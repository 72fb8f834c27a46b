import { array, defineMessage, int32, int64, string, uuid } from '../schema/index.ts';

/** Content of the file quorum-state: the current epoch of the metadata quorum, its leader, and the vote of this node. */
export const quorumStateData = defineMessage({
  name: 'QuorumStateData',
  versions: '0-1',
  flexible: '0+',
  fields: {
    clusterId: string({ versions: '0' }),
    /** Node id of the leader in this epoch; -1 if unknown. */
    leaderId: int32({ default: -1 }),
    leaderEpoch: int32({ default: -1 }),
    /** Id of the candidate that this node has voted for in this epoch; -1 if it has not voted. */
    votedId: int32({ default: -1 }),
    votedDirectoryId: uuid({ versions: '1+' }),
    appliedOffset: int64({ versions: '0' }),
    currentVoters: array({ voterId: int32() }, { versions: '0', nullable: '0' }),
  },
});
