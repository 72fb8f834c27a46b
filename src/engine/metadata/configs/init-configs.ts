import { defineConfig } from './definition.ts';

const describe = (what: string) =>
  `Hashes of the ${what} that brokers have applied at a start. No later start creates them again, so a removal lasts. Brokers set this config.`;

/** The configs in which a cluster records the users and ACLs of init files and variables. */
export const initConfigs = [
  defineConfig('cluster.init.users', 'list', '', describe('users'), { dynamic: true }),
  defineConfig('cluster.init.acls', 'list', '', describe('ACLs'), { dynamic: true }),
];

export type InitConfigName = (typeof initConfigs)[number]['name'];

/** True for {@link initConfigs}. They must last as long as the users and ACLs, also through a restore and `graduate`. */
export function isInitConfig(name: string): boolean {
  return initConfigs.some((config) => config.name === name);
}
