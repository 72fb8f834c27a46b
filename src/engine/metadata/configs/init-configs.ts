import { defineConfig } from './definition.ts';

const describe = (what: string) =>
  `Hashes of the ${what} that brokers have applied at a start. No later start creates them again, so a removal lasts. Brokers set this config.`;

/** The configs in which a cluster records which users and ACLs were declared in init files or environment variables. */
export const initConfigs = [
  defineConfig('cluster.init.users', 'list', '', describe('users'), { dynamic: true, privateTo: 'admin' }),
  defineConfig('cluster.init.acls', 'list', '', describe('ACLs'), { dynamic: true, privateTo: 'admin' }),
];

export type InitConfigName = (typeof initConfigs)[number]['name'];
