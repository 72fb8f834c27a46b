/** All changes to users and ACLs. They refuse entries that cannot work, and keep the last admin. */
import { type Cluster, createRequestError, sendToController } from '#client';
import { decodeAcl, markAsSharedPassword, type ScramMechanism, scramSaltBytes } from '#metadata';
import type { Random } from '#platform';
import { KafkaError } from '#protocol';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { deleteAcls } from '#protocol/apis/delete-acls.ts';
import { type Acl, createScramUpsertion, explainUnusableUserName, explainUselessAcl, type Mistake, toAclCreation } from '#security';
import { type AclFilter, findAcls, throwIfFailed, withoutDuplicates } from './acls.ts';
import { type Actor, type Credential, keepLastAdmin } from './last-admin.ts';
import { findUsers, scramMechanisms } from './users.ts';

/** Creates ACLs. Existing ACLs do not cause an error. @throws KafkaError INVALID_REQUEST, POLICY_VIOLATION */
export async function addAcls(cluster: Cluster, acls: readonly Acl[], actor: Actor = {}): Promise<void> {
  for (const acl of acls) {
    const mistake = explainUselessAcl(acl);
    if (mistake !== undefined) throw refusal(mistake.part, mistake.value, mistake);
  }
  await keepLastAdmin(cluster, { addedAcls: acls }, actor);
  const creations = acls.map(toAclCreation);
  const { results } = (await sendToController(cluster, createAcls, { creations }, ({ results: [first] }) => first)).response;
  for (const { errorCode, errorMessage } of results) throwIfFailed(errorCode, errorMessage);
}

/** Deletes all ACLs that match one of the filters, and returns them. @throws KafkaError POLICY_VIOLATION */
export async function removeAcls(cluster: Cluster, filters: readonly AclFilter[], actor: Actor = {}): Promise<Acl[]> {
  if (actor !== 'test library') await keepLastAdmin(cluster, { removedAcls: await findAcls(cluster, filters) }, actor);
  const request = { filters: [...filters] };
  const { filterResults } = (await sendToController(cluster, deleteAcls, request, ({ filterResults: [first] }) => first)).response;
  return withoutDuplicates(
    filterResults.flatMap(({ errorCode, errorMessage, matchingAcls }) => {
      throwIfFailed(errorCode, errorMessage);
      return matchingAcls.flatMap((acl) => {
        throwIfFailed(acl.errorCode, acl.errorMessage);
        return decodeAcl(acl) ?? [];
      });
    }),
  );
}

interface NewPassword {
  readonly user: string;
  readonly password: string;
  /** The mechanisms to set the password for, in the order in which they are changed. */
  readonly mechanisms: readonly ScramMechanism[];
  readonly iterations: number;
  readonly random: Random;
}

/**
 * Adds a user, or changes the password. A request must not contain a user twice, so each mechanism needs its own request.
 * @throws KafkaError INVALID_REQUEST for a new user whose name cannot work; POLICY_VIOLATION
 */
export async function setPassword(
  cluster: Cluster,
  { user, password, mechanisms, iterations, random }: NewPassword,
  actor: Actor = {},
): Promise<void> {
  const mistake = explainUnusableUserName(user);
  if (mistake !== undefined && (await findUsers(cluster, [user])).length === 0) throw refusal('user', user, mistake);
  // A password for only one mechanism can end the user's credential for the other one.
  const others = scramMechanisms.filter((mechanism) => !mechanisms.includes(mechanism));
  const credentialsFor = (list: readonly string[]) => list.map((mechanism) => ({ name: user, mechanism }));
  await keepLastAdmin(cluster, { removedCredentials: credentialsFor(others), addedCredentials: credentialsFor(mechanisms) }, actor);
  const isShared = others.length === 0;
  for (const mechanism of mechanisms) {
    const salt = random.bytes(scramSaltBytes);
    const upsertion = await createScramUpsertion({
      user,
      password,
      mechanism,
      iterations,
      salt: isShared ? markAsSharedPassword(salt) : salt,
    });
    await alterCredentials(cluster, user, { deletions: [], upsertions: [upsertion] });
  }
}

/** Removes SCRAM credentials, in this order. @throws KafkaError POLICY_VIOLATION, before any is removed */
export async function removeCredentials(cluster: Cluster, credentials: readonly Credential[], actor: Actor = {}): Promise<void> {
  await keepLastAdmin(cluster, { removedCredentials: credentials }, actor);
  for (const { name, mechanism } of credentials) {
    const deletion = { name, mechanism: scramMechanisms.indexOf(mechanism as ScramMechanism) + 1 };
    await alterCredentials(cluster, name, { deletions: [deletion], upsertions: [] });
  }
}

async function alterCredentials(
  cluster: Cluster,
  user: string,
  request: Parameters<typeof sendToController<typeof alterUserScramCredentials>>[2],
): Promise<void> {
  const { response, mayHaveTakenEffect } = await sendToController(cluster, alterUserScramCredentials, request, ({ results }) => results[0]);
  const { errorCode, errorMessage } = response.results[0]!;
  // Accept a missing credential after a retry, because the first attempt may have removed it.
  if (errorCode === 'NONE' || (errorCode === 'RESOURCE_NOT_FOUND' && mayHaveTakenEffect)) return;
  throw createRequestError(`user ${user}`, errorCode, errorMessage);
}

function refusal(part: string, value: string, { problem, fix }: Mistake): KafkaError {
  return new KafkaError('INVALID_REQUEST', `${part} ${JSON.stringify(value)}: ${problem}. ${fix}`);
}
