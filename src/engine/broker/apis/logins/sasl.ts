import { brokerMechanism } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { handler } from '../../requests/handler.ts';
import type { LoginDependencies } from './dependencies.ts';

/**
 * SaslHandshake and SaslAuthenticate: authenticate clients on SASL listeners, and other brokers on every listener. A client on a listener
 * without SASL gets an error, so it learns immediately that its `security.protocol` is wrong. Without a response, the client would retry
 * until its timeout.
 */
export const saslHandlers = [
  handler(
    saslHandshake,
    {
      versions: '0-1',
      access: 'anyone',
      beforeFormed: true,
      failed: (_request, { errorName }) => (errorName === 'BROKER_NOT_AVAILABLE' ? 'close' : { errorCode: errorName, mechanisms: [] }),
    },
    ({ mechanism }, { apiVersion, caller: { connection } }, { clientLogins }: LoginDependencies) => {
      if (connection === undefined) return { errorCode: 'ILLEGAL_SASL_STATE' as const, mechanisms: [] };
      const select = () => clientLogins.selectMechanism(mechanism, apiVersion, connection);
      const waiting = mechanism === brokerMechanism ? undefined : clientLogins.prepareLogin(connection);
      return waiting?.then(select) ?? select();
    },
  ),
  handler(
    saslAuthenticate,
    {
      versions: '0-2',
      access: 'anyone',
      beforeFormed: true,
      // Close the connection instead of returning an error if the password could not be checked. This happens when the broker has not
      // loaded the users yet, or too many logins are queued. Java clients treat every error code as fatal, but they reconnect after a
      // closed connection.
      failed: (_request, { errorName, message }) =>
        errorName === 'BROKER_NOT_AVAILABLE' || errorName === 'THROTTLING_QUOTA_EXCEEDED'
          ? 'close'
          : { errorCode: errorName, errorMessage: message, authBytes: Buffer.alloc(0) },
    },
    async ({ authBytes }, { caller: { connection } }, { clientLogins }: LoginDependencies) => {
      const response = await clientLogins.authenticate(authBytes, connection!);
      return { errorCode: 'NONE' as const, errorMessage: null, ...response };
    },
  ),
];
