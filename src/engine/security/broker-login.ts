import type { ListenerConfigs, MechanismConfigName } from '#metadata';
import { KafkaError } from '#protocol';
import type { SaslClient } from '#transport';
import { type ClientSettingsOptions, readLogin } from './clients/client-settings.ts';
import { readSaslMechanisms } from './sasl/sasl-settings.ts';

/** The settings of a Kafka client that a broker also uses for its own login. */
const loginSettings: readonly MechanismConfigName[] = [
  'sasl.jaas.config',
  'sasl.oauthbearer.token.endpoint.url',
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.scope',
];

/** The credentials with which this broker logs in to one listener of the other brokers. */
export interface BrokerLogin {
  readonly sasl: SaslClient;
  /** Whether the listener uses TLS. The broker then sends this login only over TLS. Default: false. */
  readonly needsTls?: boolean;
  /** Undefined with OAUTHBEARER. */
  readonly account?: { readonly user: string; readonly password: string };
}

export interface BrokerLoginOptions extends Omit<ClientSettingsOptions, 'settings'> {
  readonly listener: string;
  readonly mechanismSetting: 'sasl.mechanism.inter.broker.protocol' | 'sasl.mechanism.controller.protocol';
  readonly configs: ListenerConfigs;
}

/**
 * Reads the login of this broker for a listener with SASL, from the same settings as Apache Kafka.
 * @throws KafkaError INVALID_CONFIG if the settings contain no usable login. The message names the settings to add.
 */
export function readBrokerLogin({ listener, mechanismSetting, configs, ...platform }: BrokerLoginOptions): BrokerLogin {
  const mechanisms = readSaslMechanisms(listener, configs);
  const mechanism = mechanisms.find((name) => name === configs.get(mechanismSetting));
  const prefix = `listener.name.${listener.toLowerCase()}.${mechanism?.toLowerCase() ?? 'MECHANISM'}.`;
  const missingLogin = (problem: string) =>
    new KafkaError(
      'INVALID_CONFIG',
      `brokers need a login for the listener ${listener}: ${problem}. Or give the brokers a listener of their own (inter.broker.listener.name)`,
    );
  if (mechanism === undefined)
    throw missingLogin(
      `set ${mechanismSetting} to one of ${mechanisms.join(', ')}, and add username and password to ${prefix}sasl.jaas.config`,
    );
  const settings = new Map<string, string>([['sasl.mechanism', mechanism]]);
  for (const name of loginSettings) {
    const value = configs.text(name, mechanism);
    if (value !== undefined) settings.set(name, value);
  }
  try {
    return readLogin({ ...platform, settings });
  } catch (error) {
    if (error instanceof KafkaError) throw missingLogin(`${prefix}${error.message}`);
    throw error;
  }
}
