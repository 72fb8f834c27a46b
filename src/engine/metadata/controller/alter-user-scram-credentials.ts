import { asKafkaError, KafkaError } from '#protocol';
import {
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponseInput,
  alterUserScramCredentials as api,
} from '#protocol/apis/alter-user-scram-credentials.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import {
  isSharedPassword,
  maxScramIterations,
  minScramIterations,
  type ScramMechanism,
  scramCredentialRecord,
  scramKeysOf,
  scramMechanismCodes,
  toScramMechanism,
} from '../image/scram-credentials.ts';
import { changedScramCredentials, defineControllerApi, errorFields, withErrorIfSuccessful } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

type Deletion = AlterUserScramCredentialsRequest['deletions'][number];
type Upsertion = AlterUserScramCredentialsRequest['upsertions'][number];

/** AlterUserScramCredentials: creates, changes and deletes SCRAM credentials. A request can change one credential of each user. */
export function alterUserScramCredentials(
  state: ControllerState,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): Decision<AlterUserScramCredentialsResponseInput> {
  const outcomes = new Map<string, MetadataRecord[] | KafkaError>();
  const change = (user: string, createRecords: () => MetadataRecord[]) => {
    const earlier = outcomes.get(user);
    if (earlier instanceof KafkaError) return;
    if (earlier === undefined) outcomes.set(user, recordsOrError(createRecords));
    else outcomes.set(user, new KafkaError('DUPLICATE_RESOURCE', 'a request can change only one credential of a user'));
  };
  for (const deletion of deletions) change(deletion.name, () => [deletionRecord(state, deletion)]);
  for (const upsertion of upsertions) change(upsertion.name, () => [upsertionRecord(upsertion), ...endSharedPassword(state, upsertion)]);
  return {
    records: [...outcomes.values()].flatMap((outcome) => (outcome instanceof KafkaError ? [] : outcome)),
    response: {
      throttleTimeMs: 0,
      results: Array.from(outcomes, ([user, outcome]) => ({
        user,
        ...(outcome instanceof KafkaError ? errorFields(outcome) : { errorCode: 'NONE', errorMessage: null }),
      })),
    },
  };
}

function recordsOrError(createRecords: () => MetadataRecord[]): MetadataRecord[] | KafkaError {
  try {
    return createRecords();
  } catch (thrown) {
    return asKafkaError(thrown);
  }
}

/** @throws KafkaError UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM or RESOURCE_NOT_FOUND */
function deletionRecord({ image }: ControllerState, deletion: Deletion): MetadataRecord {
  const mechanism = checkUserAndMechanism(deletion);
  if (image.scramCredentials.get(deletion.name, mechanism) === undefined)
    throw new KafkaError('RESOURCE_NOT_FOUND', `the user has no ${mechanism} credential`);
  return { name: 'RemoveUserScramCredentialRecord', value: { name: deletion.name, mechanism: deletion.mechanism } };
}

/** @throws KafkaError UNACCEPTABLE_CREDENTIAL or UNSUPPORTED_SASL_MECHANISM */
function upsertionRecord(upsertion: Upsertion): MetadataRecord {
  const { name, salt, saltedPassword, iterations } = upsertion;
  const mechanism = checkUserAndMechanism(upsertion);
  if (iterations < minScramIterations || iterations > maxScramIterations)
    throw new KafkaError(
      'UNACCEPTABLE_CREDENTIAL',
      `the number of iterations must be between ${minScramIterations} and ${maxScramIterations}`,
    );
  if (saltedPassword.length === 0) throw new KafkaError('UNACCEPTABLE_CREDENTIAL', 'the salted password is empty');
  return scramCredentialRecord(name, mechanism, { salt, iterations, ...scramKeysOf(saltedPassword, mechanism) });
}

/**
 * Creates the records that remove a user's outdated SCRAM credentials. If a password was set for all mechanisms at once, changing it for
 * one mechanism removes the credentials of the other mechanisms. The controller cannot update them, because it never sees the password.
 * Credentials that were set one by one are independent, as in Kafka.
 */
function endSharedPassword({ image }: ControllerState, upsertion: Upsertion): MetadataRecord[] {
  // Keep the user's other credentials if the new password is also being set for all mechanisms. The client replaces those credentials
  // itself, and its current login may depend on one of them.
  if (isSharedPassword(upsertion)) return [];
  return [...(image.scramCredentials.of(upsertion.name) ?? [])]
    .filter(([mechanism, credential]) => scramMechanismCodes[mechanism] !== upsertion.mechanism && isSharedPassword(credential))
    .map(([mechanism]) => ({
      name: 'RemoveUserScramCredentialRecord',
      value: { name: upsertion.name, mechanism: scramMechanismCodes[mechanism] },
    }));
}

function checkUserAndMechanism({ name, mechanism: code }: Deletion | Upsertion): ScramMechanism {
  if (name === '') throw new KafkaError('UNACCEPTABLE_CREDENTIAL', 'the user name is empty');
  const mechanism = toScramMechanism(code);
  if (mechanism === undefined)
    throw new KafkaError('UNSUPPORTED_SASL_MECHANISM', `the SCRAM mechanism ${code} is unknown: use 1 (SHA-256) or 2 (SHA-512)`);
  return mechanism;
}

export const alterUserScramCredentialsApi = defineControllerApi({
  api,
  versions: '0',
  access: 'alter cluster',
  sender: 'client',
  decide: alterUserScramCredentials,
  allBrokers: {
    names: () => changedScramCredentials,
    withError: (response, error) => ({ ...response, results: response.results.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ deletions, upsertions }, error) => ({
    throttleTimeMs: 0,
    results: Array.from(new Set([...deletions, ...upsertions].map(({ name }) => name)), (user) => ({ user, ...errorFields(error) })),
  }),
});
