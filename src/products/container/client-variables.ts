/** The addresses of a cluster, as passed to programs in environment variables. */
export interface ClusterAddresses {
  /** The addresses of all brokers, separated by commas. */
  readonly servers: string;
  readonly oneServer: string;
  readonly url: string;
}

/** The environment variables that `up -- COMMAND` sets for the command. `broker` ignores them, because they are not broker settings. */
export const clientVariables = {
  KAFKA_BROKERS: 'servers',
  KAFKA_BOOTSTRAP_SERVERS: 'servers',
  KAFKA_BOOTSTRAP_SERVER: 'oneServer',
  KAFKA_REST_URL: 'url',
  KAFKA_HTTP_URL: 'url',
  SCHEMA_REGISTRY_URL: 'url',
  SPRING_KAFKA_BOOTSTRAP_SERVERS: 'servers',
} as const satisfies Record<string, keyof ClusterAddresses>;

export function clientEnvironment(where: ClusterAddresses): Record<string, string> {
  return Object.fromEntries(Object.entries(clientVariables).map(([variable, what]) => [variable, where[what]]));
}

/** Environment variables for the login of a client that do not correspond to any broker setting. The `broker` command ignores them. */
export const loginVariables: ReadonlySet<string> = new Set([
  'KAFKA_SECURITY_PROTOCOL',
  'KAFKA_SASL_MECHANISM',
  'KAFKA_SASL_USERNAME',
  'KAFKA_SASL_PASSWORD',
]);
