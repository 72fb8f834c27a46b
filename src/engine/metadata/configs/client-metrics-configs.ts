import { compileNamePattern } from '../name-pattern.ts';
import { between, type ConfigRule, defineConfig, indexByName, type ValuesOf } from './definition.ts';

const clientAttributes = [
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
] as const;

/** Selects the clients whose attribute matches a regular expression, such as `client_id=app-.*`. */
export interface ClientSelector {
  readonly attribute: (typeof clientAttributes)[number];
  matches(value: string): boolean;
}

/** Parses one entry of the config `match`. Returns undefined if it is invalid. */
export function parseClientSelector(text: string): ClientSelector | undefined {
  const [name, pattern, ...rest] = text.split('=').map((part) => part.trim());
  const attribute = clientAttributes.find((known) => known === name);
  if (attribute === undefined || !pattern || rest.length > 0) return undefined;
  try {
    return { attribute, matches: compileNamePattern(pattern) };
  } catch {
    return undefined;
  }
}

const listOfSelectors: ConfigRule = {
  text: `a list of attribute=regular-expression, with the attributes ${clientAttributes.join(', ')}`,
  accepts: (value) => Array.isArray(value) && value.every((text) => parseClientSelector(text) !== undefined),
};

const definitions = [
  defineConfig(
    'interval.ms',
    'int',
    300_000,
    'How often clients push their metrics, in milliseconds. Values above 300000 are treated as 300000.',
    {
      rule: between(100, 3_600_000),
    },
  ),
  defineConfig(
    'match',
    'list',
    '',
    'Selects clients by their attributes, as in client_id=app-.*. A client must match all entries. Default: all clients.',
    { rule: listOfSelectors },
  ),
  defineConfig('metrics', 'list', '', 'Prefixes of the metrics that clients push, or * for all. Default: none.'),
];

/** Configs of client metrics subscriptions (KIP-714). */
export const clientMetricsConfigs = indexByName(definitions);

/** The type of each config of a subscription, by name. */
export type ClientMetricsValues = ValuesOf<typeof definitions>;
