import {
  array,
  defineApi,
  errorCode,
  int8,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  string,
} from '../schema/index.ts';

/** CreateAcls: adds ACLs, which allow or deny a principal an operation on resources. */
export const createAcls = defineApi({
  key: 30,
  name: 'CreateAcls',
  versions: '1-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    creations: array({
      resourceType: int8(),
      resourceName: string('resourceName'),
      resourcePatternType: int8({ default: 3 }),
      principal: string('principal'),
      host: string('identifier'),
      operation: int8(),
      permissionType: int8(),
    }),
  },
  response: {
    throttleTimeMs: int32(),
    results: array({ errorCode: errorCode(), errorMessage: string({ nullable: '0+' }) }),
  },
});

export type CreateAclsRequest = RequestOf<typeof createAcls>;
export type CreateAclsRequestInput = RequestInput<typeof createAcls>;
export type CreateAclsResponseInput = ResponseInput<typeof createAcls>;
