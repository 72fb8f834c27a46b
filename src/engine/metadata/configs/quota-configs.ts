import { atLeast, defineConfig, perListener } from './definition.ts';

/** Configs of client quotas. The quotas themselves are not configs: clients change them with AlterClientQuotas. */
export const quotaConfigs = [
  defineConfig('quota.window.num', 'int', 11, 'Number of samples over which the rates for client quotas are measured.', {
    rule: atLeast(1),
  }),
  defineConfig('quota.window.size.seconds', 'int', 1, 'Length of each sample for client quotas, in seconds.', { rule: atLeast(1) }),
  defineConfig(
    'max.connection.creation.rate',
    'int',
    2_147_483_647,
    'Maximum number of new connections per second. Further connections are accepted later. The limit of a listener applies in addition to that of the broker.',
    { rule: atLeast(0), dynamic: true, ...perListener },
  ),
  defineConfig(
    'controller.quota.window.num',
    'int',
    11,
    'Number of windows of the quota controller_mutation_rate. A client can use the quota of all windows at once.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'controller.quota.window.size.seconds',
    'int',
    1,
    'Length of each window of the quota controller_mutation_rate, in seconds.',
    { rule: atLeast(1) },
  ),
];
