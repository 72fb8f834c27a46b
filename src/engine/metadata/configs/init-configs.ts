import { defineConfig } from './definition.ts';

const describe = (what: string) =>
  `Hashes of the ${what} that brokers have applied at a start. No later start creates them again, so a removal lasts. Brokers set this config.`;

/** The configs in which a cluster records which users and ACLs were declared in init files or environment variables. */
export const initConfigs = [
  defineConfig('cluster.init.users', 'list', '', describe('users'), { dynamic: true }),
  defineConfig('cluster.init.acls', 'list', '', describe('ACLs'), { dynamic: true }),
];

export type InitConfigName = (typeof initConfigs)[number]['name'];

/**
 * Whether a name is one of the {@link initConfigs}. These configs list users and ACLs, and must be kept as long as those exist. This also
 * applies to a restore and to the `graduate` command.
 */
export function isInitConfig(name: string): boolean {
  return initConfigs.some((config) => config.name === name);
}
