import { type AccessControlEntry, findAcls } from '#metadata';
import {
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  KafkaError,
  type ResponseInput,
} from '#protocol';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { idKey } from '#util';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

/** DescribeAcls: returns SECURITY_DISABLED if no authorizer is configured. MirrorMaker 2 expects this error. */
export const handleDescribeAcls = handler(
  describeAcls,
  { versions: '1-3', access: 'describe cluster', afterCatchUp: true },
  (filter, _context, { configs, image }: AdminDependencies): ResponseInput<typeof describeAcls> => {
    if (!configs.hasAuthorizer) throw new KafkaError('SECURITY_DISABLED');
    const byPattern = Map.groupBy(
      findAcls(image().acls, filter),
      (acl) => `${acl.resourceType} ${acl.patternType} ${idKey(acl.resourceName)}`,
    );
    return { throttleTimeMs: 0, errorCode: 'NONE', errorMessage: '', resources: Array.from(byPattern.values(), toResource) };
  },
);

function toResource(acls: readonly AccessControlEntry[]): ResponseInput<typeof describeAcls>['resources'][number] {
  const [{ resourceType, resourceName, patternType }] = acls as [AccessControlEntry];
  return {
    resourceType: aclResourceTypeCodes[resourceType],
    resourceName,
    patternType: aclPatternTypeCodes[patternType],
    acls: acls.map(({ principal, host, operation, permission }) => ({
      principal,
      host,
      operation: aclOperationCodes[operation],
      permissionType: aclPermissionCodes[permission],
    })),
  };
}
