/** The identity of a client or broker, as in Kafka: `User:alice`. */
export interface Principal {
  readonly type: string;
  readonly name: string;
}

/** The principal of connections without authentication. */
export const anonymous: Principal = { type: 'User', name: 'ANONYMOUS' };

export function isAnonymous({ type, name }: Principal): boolean {
  return type === anonymous.type && name === anonymous.name;
}

const brokerType = 'Broker';

/** The principal of another broker of the cluster, such as `Broker:2`. Only an authenticated connection has it. */
export function brokerPrincipal(brokerId: number): Principal {
  return { type: brokerType, name: String(brokerId) };
}

/** Id of the broker with this principal; undefined for clients. */
export function brokerIdOf({ type, name }: Principal): number | undefined {
  return type === brokerType ? Number(name) : undefined;
}
