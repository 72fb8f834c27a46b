import { array, defineApi, errorCode, int8, int32, string } from '../schema/index.ts';

/** DescribeAcls: returns the ACLs that match a filter. */
export const describeAcls = defineApi({
  key: 29,
  name: 'DescribeAcls',
  versions: '1-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    resourceTypeFilter: int8(),
    resourceNameFilter: string('resourceName', { nullable: '0+' }),
    patternTypeFilter: int8({ default: 3 }),
    principalFilter: string('principal', { nullable: '0+' }),
    hostFilter: string('identifier', { nullable: '0+' }),
    operation: int8(),
    permissionType: int8(),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+' }),
    resources: array({
      resourceType: int8(),
      resourceName: string(),
      patternType: int8({ default: 3 }),
      acls: array({ principal: string(), host: string(), operation: int8(), permissionType: int8() }),
    }),
  },
});
