import { defineConfig } from './definition.ts';

const describe = (what: string) =>
  `Hashes of the ${what} that brokers have applied at a start. No later start creates them again, so a removal lasts. Brokers set this config.`;

/** The configs in which a cluster records what init files, environment variables and settings have declared about users and ACLs. */
export const initConfigs = [
  defineConfig('cluster.init.users', 'list', '', describe('users'), { dynamic: true, privateTo: 'admin' }),
  defineConfig('cluster.init.acls', 'list', '', describe('ACLs'), { dynamic: true, privateTo: 'admin' }),
  defineConfig(
    'cluster.super.users',
    'string',
    '',
    'The super.users of the broker that started last. A new or restored broker confirms its admin with this list. Only brokers can set this config.',
    { dynamic: true, privateTo: 'broker' },
  ),
];

export type InitConfigName = Extract<(typeof initConfigs)[number]['name'], `cluster.init.${string}`>;
