import { parseIpNetwork } from '#platform';
import { asKafkaError, KafkaError } from '#protocol';
import { type CreateAclsRequest, type CreateAclsResponseInput, createAcls as createApi } from '#protocol/apis/create-acls.ts';
import { type DeleteAclsRequest, type DeleteAclsResponseInput, deleteAcls as deleteApi } from '#protocol/apis/delete-acls.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { checkAclFilter, findAcls } from '../image/acl-filter.ts';
import { type AccessControlEntry, aclContentKey, aclNameOf, aclRecord, encodeAcl } from '../image/acls.ts';
import { supportsAclNetworks } from '../image/metadata-versions.ts';
import { metadataVersionOf } from '../image/records.ts';
import { changedAcls, defineControllerApi, errorFields, withErrorIfSuccessful } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

/** Maximum number of ACLs that one request can create or delete, as in Kafka. */
const maxAclsPerRequest = 10_000;
/** The only name that ACLs for the cluster can have. */
const clusterName = 'kafka-cluster';

const noError = { errorCode: 'NONE', errorMessage: null } as const;

/** CreateAcls: adds ACLs. For an ACL that already exists, the request succeeds without adding a duplicate. */
export function createAcls(state: ControllerState, { creations }: CreateAclsRequest): Decision<CreateAclsResponseInput> {
  checkAuthorizer(state);
  const created = new Map<string, AccessControlEntry>();
  const results = creations.map((creation) => {
    try {
      const acl = toAcl(creation);
      checkHost(state, acl.host);
      const key = aclContentKey(acl);
      if (state.image.acls.idOf(key) === undefined && !created.has(key)) created.set(key, { ...acl, id: state.random.uuid() });
      return noError;
    } catch (thrown) {
      return errorFields(asKafkaError(thrown));
    }
  });
  if (created.size > maxAclsPerRequest)
    throw new KafkaError('POLICY_VIOLATION', `a request can create at most ${maxAclsPerRequest} ACLs; split it into several requests`);
  return { records: [...created.values()].map(aclRecord), response: { throttleTimeMs: 0, results } };
}

/**
 * DeleteAcls: deletes all ACLs that match one of the filters. An ACL that matches several filters is returned for each of them.
 * @throws KafkaError INVALID_REQUEST if more than 10,000 ACLs match
 */
export function deleteAcls(state: ControllerState, { filters }: DeleteAclsRequest): Decision<DeleteAclsResponseInput> {
  checkAuthorizer(state);
  const deleted = new Set<string>();
  const filterResults = filters.map((filter) => {
    try {
      checkAclFilter(filter);
    } catch (thrown) {
      return { ...errorFields(asKafkaError(thrown)), matchingAcls: [] };
    }
    const found = findAcls(state.image.acls, filter);
    for (const { id } of found) deleted.add(id);
    if (deleted.size > maxAclsPerRequest)
      throw new KafkaError('INVALID_REQUEST', `a request can delete at most ${maxAclsPerRequest} ACLs; use filters that match fewer`);
    return { ...noError, matchingAcls: found.map((acl) => ({ ...noError, ...encodeAcl(acl) })) };
  });
  const records = Array.from(deleted, (id): MetadataRecord => ({ name: 'RemoveAccessControlEntryRecord', value: { id } }));
  return { records, response: { throttleTimeMs: 0, filterResults } };
}

function checkAuthorizer({ configs }: ControllerState): void {
  if (!configs.hasAuthorizer) throw new KafkaError('SECURITY_DISABLED');
}

/**
 * @throws KafkaError INVALID_REQUEST; UNSUPPORTED_VERSION if the host is a network, and Apache Kafka would ignore such an ACL at this
 * metadata.version
 */
function checkHost({ image }: ControllerState, host: string): void {
  if (host === '') throw new KafkaError('INVALID_REQUEST', 'the host of the ACL is empty; use * for all hosts');
  if (!host.includes('/')) return;
  if (!supportsAclNetworks(metadataVersionOf(image)))
    throw new KafkaError('UNSUPPORTED_VERSION', 'ACLs for networks need metadata.version 4.4-IV1: run kafka-features upgrade');
  if (parseIpNetwork(host) === undefined)
    throw new KafkaError('INVALID_REQUEST', `the host ${escapeUserInput(host)} of the ACL is not a network such as 10.0.0.0/8`);
}

type NewAcl = Omit<AccessControlEntry, 'id'>;

/** @throws KafkaError INVALID_REQUEST */
function toAcl(creation: CreateAclsRequest['creations'][number]): NewAcl {
  const { resourceName, principal, host } = creation;
  const refuse = (why: string) => new KafkaError('INVALID_REQUEST', why);
  const resourceType = aclNameOf.resourceType(creation.resourceType);
  const patternType = aclNameOf.patternType(creation.resourcePatternType);
  const operation = aclNameOf.operation(creation.operation);
  const permission = aclNameOf.permission(creation.permissionType);
  if (resourceType === undefined) throw refuse(`an ACL cannot have the resource type ${creation.resourceType}`);
  if (patternType === undefined) throw refuse('the pattern type of an ACL must be 3 (literal) or 4 (prefixed)');
  if (operation === undefined) throw refuse(`an ACL cannot have the operation ${creation.operation}`);
  if (permission === undefined) throw refuse('the permission of an ACL must be 2 (deny) or 3 (allow)');
  if (resourceName === '') throw refuse('the resource name of the ACL is empty');
  if (resourceType === 'cluster' && resourceName !== clusterName)
    throw refuse(`the resource name of an ACL for the cluster must be ${clusterName}, not ${escapeUserInput(resourceName)}`);
  if (!principal.includes(':'))
    throw refuse(`the principal ${escapeUserInput(principal)} has no type: write User:${escapeUserInput(principal)}`);
  return { resourceType, resourceName, patternType, principal, host, operation, permission };
}

export const createAclsApi = defineControllerApi({
  api: createApi,
  versions: '1-3',
  access: 'alter cluster',
  sender: 'client',
  decide: createAcls,
  allBrokers: {
    names: () => changedAcls,
    withError: (response, error) => ({ ...response, results: response.results.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ creations }, error) => ({ throttleTimeMs: 0, results: creations.map(() => errorFields(error)) }),
});

export const deleteAclsApi = defineControllerApi({
  api: deleteApi,
  versions: '1-3',
  access: 'alter cluster',
  sender: 'client',
  decide: deleteAcls,
  allBrokers: {
    names: () => changedAcls,
    withError: (response, error) => ({
      ...response,
      filterResults: response.filterResults.map((row) => withErrorIfSuccessful(row, error)),
    }),
  },
  failed: ({ filters }, error) => ({ throttleTimeMs: 0, filterResults: filters.map(() => ({ ...errorFields(error), matchingAcls: [] })) }),
});
