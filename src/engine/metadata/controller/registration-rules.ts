import { explainInvalidAddress } from '#platform';
import { zeroUuid } from '#protocol';
import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { isReservedDirectory } from '../image/directory-ids.ts';
import { findDuplicate } from './find-duplicate.ts';

/** Maximum number of listeners, of features and of data directories of one broker. */
const maxEntries = 100;
const maxNameLength = 255;
/** Kafka's ids of security protocols: PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL. */
const maxSecurityProtocol = 3;

/**
 * Explains why a broker registration cannot be stored, as an error message. Returns undefined for a valid registration. All brokers read
 * the registration from the metadata log, connect to its addresses and return it to clients.
 */
export function explainInvalidRegistration(request: BrokerRegistrationRequest): string | undefined {
  const { brokerId, features, incarnationId, isMigratingZkBroker, listeners, logDirs, rack } = request;
  if (brokerId < 0) return `the broker id ${brokerId} is negative`;
  if (incarnationId === zeroUuid) return 'the incarnation id is missing';
  if (isMigratingZkBroker) return 'the migration from ZooKeeper is not supported';
  if (rack !== null && rack !== '' && !isValidName(rack)) return `the rack ${describeInvalidName(rack)}`;
  if (listeners.length === 0) return 'listeners is empty';
  if (logDirs.length === 0) return 'logDirs is empty';
  return (
    explainInvalidNames(
      'listeners',
      listeners.map(({ name }) => name),
    ) ??
    explainInvalidNames('logDirs', logDirs) ??
    explainInvalidNames(
      'features',
      features.map(({ name }) => name),
    ) ??
    firstFault(listeners, explainInvalidListener) ??
    firstFault(logDirs, (id) => (isReservedDirectory(id) ? `the directory id ${id} is reserved` : undefined)) ??
    firstFault(features, explainInvalidFeature)
  );
}

/** Checks the names of all entries in a list of the request. @param field name of the list in the request */
function explainInvalidNames(field: string, names: readonly string[]): string | undefined {
  if (names.length > maxEntries) return `${field} has ${names.length} entries, the maximum is ${maxEntries}`;
  const invalid = names.find((name) => !isValidName(name));
  if (invalid !== undefined) return `${field}: the name ${describeInvalidName(invalid)}`;
  const repeated = findDuplicate(names);
  return repeated === undefined ? undefined : `${field} contains ${repeated} more than once`;
}

function explainInvalidListener(listener: BrokerRegistrationRequest['listeners'][number]): string | undefined {
  const { name, securityProtocol } = listener;
  const fault = explainInvalidAddress(listener);
  if (fault !== undefined) return `listener ${name}: ${fault}`;
  if (securityProtocol >= 0 && securityProtocol <= maxSecurityProtocol) return undefined;
  return `listener ${name}: there is no security protocol ${securityProtocol}`;
}

function explainInvalidFeature(feature: BrokerRegistrationRequest['features'][number]): string | undefined {
  const { maxSupportedVersion: max, minSupportedVersion: min, name } = feature;
  return min >= 0 && min <= max ? undefined : `feature ${name}: the supported levels from ${min} to ${max} are not a valid range`;
}

function firstFault<T>(entries: readonly T[], explain: (entry: T) => string | undefined): string | undefined {
  for (const entry of entries) {
    const fault = explain(entry);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function isValidName(name: string): boolean {
  return name !== '' && name.length <= maxNameLength && !/[\u0000-\u001f\u007f-\u009f]/.test(name);
}

function describeInvalidName(name: string): string {
  return `'${escapeUserInput(name)}' is not valid: it must have 1 to ${maxNameLength} characters and no control characters`;
}
