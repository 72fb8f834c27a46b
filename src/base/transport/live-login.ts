import { type Clock, certificateClock, type PeerCertificate } from '#platform';
import { KafkaError } from '#protocol';
import type { Principal } from './principal.ts';

/** A verified login that can become invalid while its requests are running. */
export interface LiveLogin {
  readonly principal: Principal;
  /** Returns why the login is no longer valid; undefined while it is valid. Cheap enough to call for each batch of records. */
  whyInvalid(): string | undefined;
}

/** Creates a login that never expires, for example for a user in the JAAS settings. */
export function permanentLogin(principal: Principal): LiveLogin {
  return { principal, whyInvalid: () => undefined };
}

/**
 * Limits a login to the lifetime of a credential.
 * @param expiresAt milliseconds since 1970
 */
export function expiringLogin(
  login: LiveLogin,
  credential: 'access token' | 'ticket' | 'client certificate',
  expiresAt: number,
  clock: Pick<Clock, 'now'>,
): LiveLogin {
  return { principal: login.principal, whyInvalid: () => (clock.now() < expiresAt ? login.whyInvalid() : `The ${credential} has expired`) };
}

/** Creates the login of a user who has proven their identity with a client certificate. */
export function certificateLogin(name: string, { x509 }: PeerCertificate): LiveLogin {
  return expiringLogin(permanentLogin({ type: 'User', name }), 'client certificate', x509.validToDate.getTime(), certificateClock);
}

/** @throws KafkaError SASL_AUTHENTICATION_FAILED if the login is no longer valid */
export function checkLogin(login: LiveLogin | undefined): void {
  const reason = login?.whyInvalid();
  if (reason !== undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', reason);
}
