import { parseJaasConfig } from '#security';
import { type ClientSettingsFlags, readClientSettings } from '../client-settings.ts';

/** The user and the SASL mechanism with which a command logs in. */
export interface OwnLogin {
  readonly user: string | undefined;
  readonly mechanism: string | undefined;
}

/**
 * Reads the user and mechanism with which this command logs in. The client settings need no validation, because the command has already
 * used them.
 */
export function readOwnLogin(flags: ClientSettingsFlags): OwnLogin {
  const { settings } = readClientSettings(flags);
  const jaas = settings.get('sasl.jaas.config');
  const user = settings.get('sasl.username') ?? (jaas === undefined ? undefined : parseJaasConfig(jaas).options.get('username'));
  return { user, mechanism: settings.get('sasl.mechanism') ?? settings.get('sasl.mechanisms') };
}

/**
 * Reorders credential changes so that a change to the command's own login comes last. After that change, the broker closes the connection,
 * and the command cannot log in again.
 */
export function ownLoginLast<T extends { readonly name: string; readonly mechanism: string }>(changes: readonly T[], own: OwnLogin): T[] {
  // A broker checks a PLAIN login against the SCRAM-SHA-256 credential first.
  const ownMechanism = own.mechanism === 'PLAIN' ? 'SCRAM-SHA-256' : own.mechanism;
  const isOwn = ({ name, mechanism }: T) => name === own.user && mechanism === ownMechanism;
  return [...changes.filter((change) => !isOwn(change)), ...changes.filter(isOwn)];
}
