import { KafkaError } from '#protocol';
import { atLeast, type ConfigDefinition, defineConfig } from './definition.ts';
import { groupConfigs } from './group-configs.ts';

/** The broker configs that set the minimum and the maximum of a group config. A field is undefined if there is no such limit. */
interface GroupLimit {
  readonly config: string;
  readonly min: ConfigDefinition | undefined;
  readonly max: ConfigDefinition | undefined;
}

const sessionAndHeartbeatConfigs = ['consumer', 'share', 'streams'].map((protocol) => ({
  session: `${protocol}.session.timeout.ms`,
  heartbeat: `${protocol}.heartbeat.interval.ms`,
}));

const groupLimits: ReadonlyMap<string, GroupLimit> = new Map(
  [
    ...sessionAndHeartbeatConfigs.flatMap(({ session, heartbeat }) => [
      defineGroupLimit(session, 45_000, 60_000),
      defineGroupLimit(heartbeat, 5000, 15_000),
    ]),
    ...['consumer', 'share', 'streams'].map((protocol) => defineGroupLimit(`${protocol}.assignment.interval.ms`, 0, 15_000)),
    defineGroupLimit('share.delivery.count.limit', 2, 10),
    defineGroupLimit('share.partition.max.record.locks', 100, 4000),
    defineGroupLimit('share.record.lock.duration.ms', 15_000, 60_000),
    defineGroupLimit('streams.num.standby.replicas', undefined, 2),
    defineGroupLimit('streams.num.warmup.replicas', undefined, 20),
    defineGroupLimit('streams.task.offset.interval.ms', 15_000, undefined),
  ].map((each) => [each.config, each]),
);

/** Broker configs that set the minimum or maximum of a group config, with Kafka's names and defaults. */
export const groupLimitConfigs: readonly ConfigDefinition[] = [...groupLimits.values()].flatMap(({ min, max }) =>
  [min, max].filter((definition) => definition !== undefined),
);

/**
 * Defines the broker configs that limit a group config. The names follow Kafka's scheme: group.share.min.delivery.count.limit is the
 * minimum of share.delivery.count.limit.
 */
function defineGroupLimit(config: string, min: number | undefined, max: number | undefined): GroupLimit {
  const [protocol, ...rest] = config.split('.');
  const limited = rest.join('.').replace(/^num\./, '');
  const definition = (bound: 'min' | 'max', value: number | undefined) =>
    value === undefined
      ? undefined
      : defineConfig(`group.${protocol}.${bound}.${limited}`, 'int', value, `The ${bound}imum value of the group config \`${config}\`.`, {
          rule: atLeast(value === 0 || bound === 'max' ? 0 : 1),
        });
  return { config, min: definition('min', min), max: definition('max', max) };
}

/** Reads the value of a numeric broker config. */
type GetBrokerNumber = (name: string) => number;

/** Validates the configs of a group against the minimum and maximum in the broker configs. @throws KafkaError INVALID_CONFIG */
export function checkGroupLimits(configs: ReadonlyMap<string, string>, broker: GetBrokerNumber): void {
  const numberOf = (name: string) => {
    const { synonyms, default: fallback } = groupConfigs.get(name)!;
    const [synonym] = synonyms;
    return configs.has(name) || synonym === undefined ? Number(configs.get(name) ?? fallback) : broker(synonym.broker);
  };
  for (const name of configs.keys()) checkGroupLimit(name, name, numberOf, broker);
  for (const { session, heartbeat } of sessionAndHeartbeatConfigs)
    if (configs.has(session) || configs.has(heartbeat)) checkSessionTimeout(session, heartbeat, numberOf);
}

/**
 * Validates the default session timeout and heartbeat interval of consumer groups against their minimum and maximum.
 * @throws KafkaError INVALID_CONFIG
 */
export function checkGroupDefaults(broker: GetBrokerNumber): void {
  const [session, heartbeat] = ['group.consumer.session.timeout.ms', 'group.consumer.heartbeat.interval.ms'] as const;
  checkGroupLimit(session, 'consumer.session.timeout.ms', broker, broker);
  checkGroupLimit(heartbeat, 'consumer.heartbeat.interval.ms', broker, broker);
  checkSessionTimeout(session, heartbeat, broker);
}

/** Limits the value of a group config to the current minimum and maximum, which may have changed since the config was set. */
export function clampToGroupLimits(config: string, value: number, broker: GetBrokerNumber): number {
  const { min, max } = groupLimits.get(config) ?? {};
  const atMost = max === undefined ? value : Math.min(value, broker(max.name));
  return min === undefined ? atMost : Math.max(atMost, broker(min.name));
}

function checkGroupLimit(name: string, config: string, numberOf: GetBrokerNumber, broker: GetBrokerNumber): void {
  const { min, max } = groupLimits.get(config) ?? {};
  if (min !== undefined && numberOf(name) < broker(min.name))
    throwInvalidConfig(name, numberOf(name), `at least ${min.name}, ${broker(min.name)}`);
  if (max !== undefined && numberOf(name) > broker(max.name))
    throwInvalidConfig(name, numberOf(name), `at most ${max.name}, ${broker(max.name)}`);
}

function checkSessionTimeout(session: string, heartbeat: string, numberOf: GetBrokerNumber): void {
  if (numberOf(session) <= numberOf(heartbeat))
    throwInvalidConfig(session, numberOf(session), `more than ${heartbeat}, ${numberOf(heartbeat)}`);
}

function throwInvalidConfig(name: string, value: number, rule: string): never {
  throw new KafkaError('INVALID_CONFIG', `${name}=${value}: must be ${rule}`);
}
