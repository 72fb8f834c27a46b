import { array, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** DeleteGroups: deletes groups without members, including their committed offsets. */
export const deleteGroups = defineApi({
  key: 42,
  name: 'DeleteGroups',
  versions: '0-3',
  flexible: '2+',
  listeners: ['broker'],
  request: { groupsNames: array(string('groupId'), { unique: true }) },
  response: {
    throttleTimeMs: int32(),
    results: array({
      groupId: string(),
      errorCode: errorCode(),
      errorMessage: string({ versions: '3+', nullable: '3+', default: null, ignorable: true }),
    }),
  },
});
