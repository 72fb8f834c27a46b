/** Compares our tables of settings with the validators in Apache Kafka's jars. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { brokerConfigs, checkBrokerProperties, checkConfig, ignoredConfigs } from '#metadata';
import { javaProgram } from '../clients/programs.ts';

/** The settings of which we refuse a value that Kafka's validator accepts. */
const refusedSettings = {
  'log.cleaner.dedupe.buffer.size': 'Apache Kafka does not start with less than 1 MiB either',
  'log.roll.jitter.ms': 'Apache Kafka does not start with a negative time either',
  'log.roll.ms': 'Apache Kafka does not start with less than 1 ms either',
};

/** The settings that name Java code which decides about access. Only the built-in class is accepted. */
const refusedClasses = {
  'alter.config.policy.class.name': 'clients could set configs that the policy forbids',
  'authorizer.class.name': 'clients could get other rights',
  'client.quota.callback.class': 'clients would not be throttled',
  'create.topic.policy.class.name': 'clients could create topics that the policy forbids',
  'principal.builder.class': 'ACLs would apply to the wrong users',
  'sasl.oauthbearer.jwt.validator.class': 'tokens would be checked by other rules',
  'security.providers': 'logins and TLS would use other algorithms',
  'ssl.engine.factory.class': 'certificates would be checked by other rules',
};

interface KafkaSetting {
  readonly resource: 'broker' | 'topic' | 'group';
  readonly name: string;
  /** `startsBroker` is false if Kafka's broker needs other changes for this value, or never starts with it. */
  readonly values: readonly { readonly text: string; readonly startsBroker: boolean }[];
}

const program = javaProgram('Java', 'KafkaSettings');
let settings: KafkaSetting[];

function isRefused(check: () => unknown): boolean {
  try {
    check();
    return false;
  } catch {
    return true;
  }
}

describe.skipIf(program === undefined)('the settings of Apache Kafka', () => {
  beforeAll(async () => {
    const { stdout } = await promisify(execFile)(program!.command, program!.before);
    settings = stdout.match(/.+/g)!.map((line) => {
      const [resource, name, ...texts] = line.split('\t') as [KafkaSetting['resource'], string, ...string[]];
      return { resource, name, values: texts.map((text) => ({ text: text.replace(/^!/, ''), startsBroker: !text.startsWith('!') })) };
    });
  });

  test('each broker setting of Apache Kafka is either defined in this project, or ignored for a documented reason', () => {
    const names = settings.filter(({ resource }) => resource === 'broker').map(({ name }) => name);

    expect(names.length).toBeGreaterThan(300);
    expect(names.filter((name) => !brokerConfigs.has(name) && !ignoredConfigs.has(name))).toEqual([]);
    expect([...ignoredConfigs.keys()].filter((name) => !names.includes(name) || brokerConfigs.has(name))).toEqual([]);
  });

  test('a starting broker accepts each default, bound and spelling that Kafka accepts', () => {
    const properties = settings.flatMap(({ resource, name, values }) =>
      values.filter(({ startsBroker }) => resource === 'broker' && startsBroker).map(({ text }) => [name, text] as const),
    );

    expect(properties.length).toBeGreaterThan(1000);
    expect(properties.filter((property) => isRefused(() => checkBrokerProperties(new Map([property]), [])))).toEqual([]);
  });

  test('our validators of broker, topic and group configs accept every value that Kafka accepts, except for listed settings', () => {
    const defined = settings.filter(({ resource, name }) => resource !== 'broker' || brokerConfigs.has(name));

    const refused = defined.filter(({ resource, name, values }) =>
      values.some(({ text }) => isRefused(() => checkConfig(resource, name, text))),
    );

    expect(refused.map(({ name }) => name)).toEqual(Object.keys(refusedSettings));
  });

  test('a setting that names a plugin class is rejected only if the plugin would make access decisions', () => {
    const names = settings.map(({ name }) => name).filter((name) => /\.(class|providers|assignors|reporters)\b/.test(name));

    const refused = names.filter((name) => isRefused(() => checkBrokerProperties(new Map([[name, 'org.example.Plugin']]), [])));

    expect(refused).toEqual(Object.keys(refusedClasses));
  });
});
