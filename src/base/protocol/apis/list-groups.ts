import { array, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** ListGroups: returns the groups whose coordinator is this broker. The filters for states and types are not case-sensitive. */
export const listGroups = defineApi({
  key: 16,
  name: 'ListGroups',
  versions: '0-5',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    statesFilter: array(string('identifier'), { versions: '4+', unique: true }),
    typesFilter: array(string('identifier'), { versions: '5+', unique: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', ignorable: true }),
    errorCode: errorCode(),
    groups: array({
      groupId: string(),
      protocolType: string(),
      groupState: string({ versions: '4+', ignorable: true }),
      groupType: string({ versions: '5+', ignorable: true }),
    }),
  },
});
