import { connect } from 'node:tls';
import { type Address, type ClientTls, type Clock, clientTlsOptions } from '#platform';

/** Returns the time until the certificate of a broker expires, in milliseconds. Returns undefined if the broker does not respond in time. */
export function certificateRemainingMs(
  { host, port }: Address,
  tls: ClientTls,
  clock: Clock,
  timeoutMs: number,
): Promise<number | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: timeoutMs, ...clientTlsOptions(host, tls) }, () => {
      resolve(Date.parse(socket.getPeerCertificate().valid_to) - clock.now());
      socket.destroy();
    });
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(undefined));
  });
}
