import type { AclOptions } from '#init';
import { OptionError } from '../../arguments/option-error.ts';
import { checkedElsewhere, flag, oneOf, options } from '../../arguments/rules.ts';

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

/** Validates the `security` option, except for the users and ACLs, which `readSetUp` checks. */
export const securityOptionsRule = options<SecurityOptions>(
  { tls: flag, users: checkedElsewhere, login: oneOf('password', 'certificate'), acls: checkedElsewhere },
  ({ tls, login }) => {
    if (login === 'certificate' && tls === false)
      throw new OptionError('security.login', login, 'certificates need TLS', 'Remove tls: false, or let users log in with passwords');
  },
);

/** @throws OptionError if a user cannot get a certificate */
export function checkCertificateUser(name: string): void {
  if (!/^[\w.-]+$/.test(name))
    throw new OptionError('security.users', name, 'names in certificates may contain only letters, digits, dots, hyphens and underscores');
}
