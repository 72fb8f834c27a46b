import { parseJaasConfig } from '#security';
import { type ClientSettingsFlags, readClientSettings } from '../client-settings.ts';

/** The user and the SASL mechanism with which a command logs in. */
export interface OwnLogin {
  readonly user: string | undefined;
  readonly mechanism: string | undefined;
}

/** Reads the login of a command. Its settings are valid, because the command has used them already. */
export function readOwnLogin(flags: ClientSettingsFlags): OwnLogin {
  const { settings } = readClientSettings(flags);
  const jaas = settings.get('sasl.jaas.config');
  const user = settings.get('sasl.username') ?? (jaas === undefined ? undefined : parseJaasConfig(jaas).options.get('username'));
  return { user, mechanism: settings.get('sasl.mechanism') ?? settings.get('sasl.mechanisms') };
}

/**
 * Moves the change to the command's own credentials to the end. After this change, the broker ends the connection, and the command cannot
 * log in again.
 */
export function ownLoginLast<T extends { readonly name: string; readonly mechanism: string }>(changes: readonly T[], own: OwnLogin): T[] {
  // With PLAIN, a broker tries SCRAM-SHA-256 first.
  const ownMechanism = own.mechanism === 'PLAIN' ? 'SCRAM-SHA-256' : own.mechanism;
  const isOwn = ({ name, mechanism }: T) => name === own.user && mechanism === ownMechanism;
  return [...changes.filter((change) => !isOwn(change)), ...changes.filter(isOwn)];
}
