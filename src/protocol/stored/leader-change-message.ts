import { array, defineMessage, int16, int32, uuid } from '../schema/index.ts';

const voter = { voterId: int32(), voterDirectoryId: uuid({ versions: '1+' }) };

/** Control record that a new leader of the metadata quorum appends first in its epoch. */
export const leaderChangeMessage = defineMessage({
  name: 'LeaderChangeMessage',
  versions: '0-1',
  flexible: '0+',
  fields: {
    version: int16(),
    leaderId: int32(),
    voters: array(voter),
    /** The voters that voted for this leader. */
    grantingVoters: array(voter),
  },
});
