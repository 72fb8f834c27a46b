import { brokerConfigs, findSimilarNames } from '#metadata';
import { clientVariables, loginVariables } from './client-variables.ts';
import type { HostEnvironment } from './host-environment.ts';
import type { EnvironmentSettings } from './settings.ts';

/**
 * Environment variables that configure the JVM, log4j, ZooKeeper or startup scripts in other Kafka container images. A broker ignores them
 * with a warning.
 */
const unsupportedVariables =
  /^(KAFKA_(CFG_)?(HEAP_OPTS|OPTS|JVM_PERFORMANCE_OPTS|GC_.*|LOG4J_.*|JMX_.*|TOOLS_LOG4J_LOGLEVEL|ZOOKEEPER_.*|HOME|VERSION|DEBUG|ENABLE_KRAFT))$/;
/**
 * Environment variables that set the cluster id. A broker ignores them, because the controller generates the id when the cluster is
 * created.
 */
const clusterIdVariables: ReadonlySet<string> = new Set(['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID']);
/**
 * True for environment variables that configure clients, and for those that this program sets itself. A broker ignores them without a
 * warning.
 */
const isClientVariable = (variable: string) =>
  /^KAFKA_(LITE_|CREATE_TOPICS(_SEPARATOR)?$)/.test(variable) || Object.hasOwn(clientVariables, variable) || loginVariables.has(variable);
/** Environment variables that Kubernetes sets in every container if there is a service named kafka. */
const kubernetesVariables = /^KAFKA_(.*_)?(SERVICE_(HOST|PORT.*)|PORT(_\d+_(TCP|UDP).*)?)$/;

/**
 * Reads settings from environment variables, named as in Kafka container images: `KAFKA_LOG_RETENTION_MS` or
 * `KAFKA_CFG_LOG_RETENTION_MS` sets log.retention.ms. Images differ in how they escape `.`, `-` and `_`, so punctuation in the names is
 * ignored.
 */
export function readEnvironment(environment: HostEnvironment['environment']): EnvironmentSettings {
  const settings = new Map<string, string>();
  const variables = new Map<string, string>();
  const ignored: string[] = [];
  const notes: string[] = [];
  for (const [variable, value] of Object.entries(environment).sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (value === undefined) continue;
    if (unsupportedVariables.test(variable) || clusterIdVariables.has(variable)) {
      ignored.push(variable);
      continue;
    }
    if (isClientVariable(variable) || kubernetesVariables.test(variable)) continue;
    const [, rest] = /^KAFKA_(?:CFG_)?(.+)$/.exec(variable) ?? [];
    if (rest === undefined) continue;
    const name = configsByNormalizedName.get(normalizeName(rest)) ?? readListenerConfigName(rest);
    if (name === undefined) {
      notes.push(unknownSettingNote(variable, rest));
      continue;
    }
    settings.set(name, value);
    variables.set(name, variable);
  }
  if (ignored.length > 0) notes.push(`${ignored.join(', ')}: ignored. Brokers have no JVM, log4j or ZooKeeper${clusterIdNote(ignored)}.`);
  return { settings, variables, notes };
}

const configsByNormalizedName: ReadonlyMap<string, string> = new Map([...brokerConfigs.keys()].map((name) => [normalizeName(name), name]));

function normalizeName(text: string): string {
  return text.toLowerCase().replace(/[^a-z0-9]+/g, '.');
}

/**
 * Name of a setting for one listener, such as listener.name.sasl_ssl.ssl.client.auth for LISTENER_NAME_SASL__SSL_SSL_CLIENT_AUTH. Undefined
 * for other variables.
 */
function readListenerConfigName(rest: string): string | undefined {
  return rest.startsWith('LISTENER_NAME_') ? toConfigName(rest) : undefined;
}

/** Converts the name of a variable as the Apache Kafka image does: `_` is a dot, `__` an underscore and `___` a dash. */
function toConfigName(rest: string): string {
  return rest
    .toLowerCase()
    .replaceAll('___', '-')
    .replaceAll(/(?<!_)_(?!_)/g, '.')
    .replaceAll('__', '_');
}

function unknownSettingNote(variable: string, rest: string): string {
  const name = toConfigName(rest);
  const similar = findSimilarNames(name, [...brokerConfigs.keys()]).map((known) => `KAFKA_${known.toUpperCase().replaceAll('.', '_')}`);
  const suggestion = similar.length === 0 ? '' : ` Did you mean ${similar.join(' or ')}?`;
  return `${variable}: ignored, unknown setting ${name}.${suggestion}`;
}

function clusterIdNote(ignored: readonly string[]): string {
  return ignored.some((variable) => clusterIdVariables.has(variable)) ? ', and the cluster id is generated' : '';
}
