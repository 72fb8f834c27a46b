import type { ConfigTexts } from '#metadata';
import { KafkaError } from '#protocol';
import type { ListenerSecurity, SecurityProtocol } from '#transport';

/** The security protocols, in the order of Kafka's codes. */
const securityProtocols: readonly SecurityProtocol[] = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];

/** Kafka's code of the security protocol of a listener, for the registration of a broker. @throws KafkaError INVALID_CONFIG */
export function securityProtocolCode(name: string, properties: ConfigTexts | undefined): number {
  return securityProtocols.indexOf(listenerSecurityOf(name, properties).protocol);
}

/**
 * Finds the security protocol of a listener: its entry in `listener.security.protocol.map`, or its name, such as SSL. A listener with
 * another name uses `security.inter.broker.protocol`, which is PLAINTEXT by default. Names are case-insensitive, as in Kafka.
 * @throws KafkaError INVALID_CONFIG if the protocol does not exist, or if the map has no entry for the listener
 */
export function listenerSecurityOf(name: string, properties: ConfigTexts = new Map()): ListenerSecurity {
  const map = properties.get('listener.security.protocol.map')?.trim() ?? '';
  const entries = new Map(map.split(',').map((entry) => entry.split(':').map((part) => part.trim().toUpperCase()) as [string, string]));
  const interBroker = properties.get('security.inter.broker.protocol')?.trim();
  const fallback = isSecurityProtocol(name.toUpperCase()) ? name : map === '' ? (interBroker ?? 'PLAINTEXT') : undefined;
  const protocol = (entries.get(name.toUpperCase()) ?? fallback)?.toUpperCase();
  if (protocol !== undefined && isSecurityProtocol(protocol)) return { name, protocol };
  const problem = protocol === undefined ? `has no entry for the listener ${name}` : `the security protocol ${protocol} does not exist`;
  const fix = `Add ${name}: with one of ${securityProtocols.join(', ')}`;
  throw new KafkaError('INVALID_CONFIG', `listener.security.protocol.map=${map}: ${problem}. ${fix}`);
}

function isSecurityProtocol(text: string): text is SecurityProtocol {
  return securityProtocols.some((protocol) => protocol === text);
}
