import type { EffectiveConfigs } from '#metadata';
import type { Platform } from '#platform';
import { KafkaError } from '#protocol';
import { BrokerCredentials, type BrokerLogin, type ClusterCertificates, readBrokerLogin } from '#security';
import { usesSasl, usesTls } from '#transport';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { rolesOf } from '../../config/roles.ts';
import { listenerSecurityOf } from '../listeners/listener-protocol.ts';
import { brokerListenerNames } from '../listeners/listeners.ts';

/**
 * Creates the credentials with which this broker authenticates to other brokers.
 * @throws KafkaError INVALID_CONFIG if the broker has peers, but no login for a SASL_PLAINTEXT listener that brokers use
 */
export function createBrokerCredentials(
  platform: Platform,
  config: BrokerConfig,
  configs: EffectiveConfigs,
  certificates?: ClusterCertificates,
): BrokerCredentials {
  const { clock, disk, settingsDisk = disk } = platform;
  const random = platform.random.fork('credentials');
  const listeners = brokerListenerNames(config).map((name) => listenerSecurityOf(name, config.properties));
  const logins = new Map<string, BrokerLogin>();
  for (const listener of listeners.filter(usesSasl)) {
    const { name } = listener;
    const isInterBroker = listener === listeners[0] && rolesOf(config.properties).isBroker;
    const mechanismSetting = isInterBroker ? 'sasl.mechanism.inter.broker.protocol' : 'sasl.mechanism.controller.protocol';
    try {
      const login = readBrokerLogin({
        listener: name,
        mechanismSetting,
        configs: configs.ofListener(name),
        clock,
        random,
        disk: settingsDisk,
      });
      logins.set(name, { ...login, needsTls: usesTls(listener) });
    } catch (error) {
      // The login is optional with TLS, because a certificate can replace it. It is also optional for a single broker, which connects only
      // to itself.
      const isNeeded = !usesTls(listener) && config.peers.length > 0;
      if (isNeeded || !(error instanceof KafkaError)) throw error;
    }
  }
  const expectsLogin = listeners.every(({ protocol }) => protocol === 'SASL_PLAINTEXT');
  return new BrokerCredentials({ brokerId: config.nodeId, random, logins, expectsLogin, prove: certificates?.prove.bind(certificates) });
}
