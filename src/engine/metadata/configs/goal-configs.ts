import { atLeast, defineConfig, matchingPattern } from './definition.ts';

/** The minimum replication throttle, in bytes per second. With a lower throttle, no replica move would ever complete. */
export const minThrottledRate = 1024;

const dynamic = true;
const goalState = { dynamic, privateTo: 'controller' } as const;
const writtenByController = 'The controller sets and removes this config.';

/**
 * Configs for how the controller moves replicas and changes the voters. Also the configs in which the controller stores the operator's
 * goals.
 */
export const goalConfigs = [
  defineConfig(
    'auto.replica.rebalance.enable',
    'boolean',
    false,
    'Whether the controller runs `cluster balance` when a new broker joins the cluster.',
    { dynamic },
  ),
  defineConfig(
    'replica.move.throttled.rate',
    'long',
    50 * 1024 * 1024,
    'Maximum bytes per second that a broker copies for `cluster retire`, `cluster balance` and `topic alter --replication-factor`.',
    { rule: atLeast(minThrottledRate), dynamic },
  ),
  defineConfig(
    'controller.quorum.target.voters',
    'int',
    3,
    'Number of voters that the controller keeps in the metadata quorum, if that many brokers exist. With 0, it changes voters only to retire a broker. A cluster that has five voters, or is formed with five brokers in --peers, sets this to 5.',
    { rule: { text: '0, 1, 3 or 5', accepts: (value) => [0, 1, 3, 5].includes(value as number) }, dynamic },
  ),
  defineConfig('cluster.goal.retiring.brokers', 'list', '', `The brokers that \`cluster retire\` is removing. ${writtenByController}`, {
    rule: matchingPattern(/^\d{1,10}$/, 'a list of broker ids'),
    ...goalState,
  }),
  defineConfig(
    'cluster.goal.retired.brokers',
    'list',
    '',
    `The brokers and data directories that may not join the cluster again. ${writtenByController}`,
    { rule: matchingPattern(/^\d{1,10}:[\w-]*$/, 'a list of broker:directory'), ...goalState },
  ),
  defineConfig(
    'cluster.goal.removed.voters',
    'list',
    '',
    `The brokers and data directories that RemoveRaftVoter has removed. They vote again only after AddRaftVoter. ${writtenByController}`,
    { rule: matchingPattern(/^\d{1,10}:[\w-]*$/, 'a list of broker:directory'), ...goalState },
  ),
  defineConfig(
    'cluster.goal.min.replicas',
    'int',
    null,
    `The replication factor to which a retirement may lower partitions. ${writtenByController}`,
    { rule: atLeast(1), ...goalState },
  ),
  defineConfig('cluster.goal.balance', 'boolean', false, `True while \`cluster balance\` is running. ${writtenByController}`, goalState),
  defineConfig('cluster.goal.replication.factors', 'list', '', `The topics whose replication factor is changing. ${writtenByController}`, {
    rule: matchingPattern(/^[\w-]+:[1-9]\d{0,4}$/, 'a list of topicId:replicationFactor'),
    ...goalState,
  }),
  defineConfig(
    'cluster.goal.throttled.rate',
    'long',
    null,
    `Overrides replica.move.throttled.rate until all goals are reached. ${writtenByController}`,
    { rule: atLeast(minThrottledRate), ...goalState },
  ),
];
