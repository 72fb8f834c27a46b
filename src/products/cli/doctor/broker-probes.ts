import { connect } from 'node:tls';
import type { BrokerProbes } from '#admin/health/index.ts';
import { type Address, type ClientTls, type Clock, clientTlsOptions } from '#platform';
import type { ClientCredentials } from '#security';
import { BrokerHttp, NoResponseError } from '../common/broker-http.ts';

const certificateTimeoutMs = 3_000;

/** Creates probes that read the clocks and certificates of brokers. The probes open their own connections. */
export function createBrokerProbes(clock: Clock, credentials: ClientCredentials = {}): BrokerProbes {
  const { tls } = credentials;
  return {
    async readDate(broker, timeoutMs) {
      const http = new BrokerHttp({ timeoutMs, credentials });
      try {
        return (await http.get(broker, '/healthz')).date;
      } catch (error) {
        if (error instanceof NoResponseError) return undefined;
        throw error;
      } finally {
        http.close();
      }
    },
    readCertificateRemainingMs: tls && ((broker) => certificateRemainingMs(broker, tls, clock)),
  };
}

/** Returns the time until the certificate of a broker expires, in milliseconds. Returns undefined if the broker does not respond in time. */
function certificateRemainingMs({ host, port }: Address, tls: ClientTls, clock: Clock): Promise<number | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: certificateTimeoutMs, ...clientTlsOptions(host, tls) }, () => {
      resolve(Date.parse(socket.getPeerCertificate().valid_to) - clock.now());
      socket.destroy();
    });
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(undefined));
  });
}
