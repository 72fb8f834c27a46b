import { array, defineApi, errorCode, int8, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/** DeleteAcls: deletes all ACLs that match one of the filters. */
export const deleteAcls = defineApi({
  key: 31,
  name: 'DeleteAcls',
  versions: '1-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    filters: array({
      resourceTypeFilter: int8(),
      resourceNameFilter: string('resourceName', { nullable: '0+' }),
      patternTypeFilter: int8({ default: 3 }),
      principalFilter: string('principal', { nullable: '0+' }),
      hostFilter: string('identifier', { nullable: '0+' }),
      operation: int8(),
      permissionType: int8(),
    }),
  },
  response: {
    throttleTimeMs: int32(),
    filterResults: array({
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+' }),
      matchingAcls: array({
        errorCode: errorCode(),
        errorMessage: string({ nullable: '0+' }),
        resourceType: int8(),
        resourceName: string(),
        patternType: int8({ default: 3 }),
        principal: string(),
        host: string(),
        operation: int8(),
        permissionType: int8(),
      }),
    }),
  },
});

export type DeleteAclsRequest = RequestOf<typeof deleteAcls>;
export type DeleteAclsResponseInput = ResponseInput<typeof deleteAcls>;
