import type { AclOptions } from '#init';
import { checkOptionNames } from '../names.ts';
import { OptionError } from '../option-error.ts';

/** TLS, logins and ACLs of a test cluster. */
export interface SecurityOptions {
  /** Whether connections use TLS. Default true. */
  readonly tls?: boolean;
  /** Users and their passwords, as in `{ alice: 'secret' }`. Without users, clients need no login. */
  readonly users?: Readonly<Record<string, string>>;
  /** How users log in: with SASL and their password (the default), or with a certificate. */
  readonly login?: 'password' | 'certificate';
  /** ACLs of the users. Everything else is denied. Without this option, all clients have full access. */
  readonly acls?: readonly AclOptions[];
}

const optionNames: Record<keyof SecurityOptions, true> = { tls: true, users: true, login: true, acls: true };

/** `readSetUp` checks the users and ACLs. @throws OptionError */
export function checkSecurityOptions(security: SecurityOptions): void {
  if (typeof security !== 'object' || security === null)
    throw new OptionError('security', security, 'must be an object', "Example: { users: { alice: 'secret' } }");
  checkOptionNames(security, optionNames, 'security.');
  const { tls = true, login = 'password' } = security;
  if (typeof tls !== 'boolean') throw new OptionError('security.tls', tls, 'must be true or false');
  if (login !== 'password' && login !== 'certificate')
    throw new OptionError('security.login', login, "must be 'password' or 'certificate'");
  if (login === 'certificate' && !tls)
    throw new OptionError('security.login', login, 'certificates need TLS', 'Remove tls: false, or let users log in with passwords');
}

/** @throws OptionError if a user cannot get a certificate */
export function checkCertificateUser(name: string): void {
  if (!/^[\w.-]+$/.test(name))
    throw new OptionError('security.users', name, 'names in certificates may contain only letters, digits, dots, hyphens and underscores');
}
