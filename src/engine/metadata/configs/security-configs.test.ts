/** Forces a decision for each config that concerns access. A test against Kafka's jars checks that our tables have all of its configs. */
import { expect, test } from 'vitest';
import { brokerConfigs } from './broker-configs.ts';
import { groupConfigs } from './group-configs.ts';
import { ignoredConfigs, ignoredSecurityConfigs, ignoredTopicConfigs } from './kafka-only-configs.ts';
import { topicConfigs } from './topic-configs.ts';
import { checkBrokerProperties, checkChangedConfigs } from './validate.ts';

const concernsAccess = (name: string) =>
  /(^|\.)(ssl|sasl|security|auth\w*|acls?|principal|token|super|allow|connections|listeners|verification|policy\.class)(\.|$)/.test(name);

test('each ignored config that is related to access control has an explanation of why it is safe to ignore', () => {
  expect([...ignoredConfigs.keys()].filter(concernsAccess).toSorted()).toEqual([...ignoredSecurityConfigs].toSorted());
});

test('each access control config is either enforced, or cannot be set to a value that would restrict access', () => {
  const definitions = [brokerConfigs, topicConfigs, groupConfigs, ignoredTopicConfigs].flatMap((table) => [...table.values()]);

  const unchecked = definitions.filter(({ name, effect, rule }) => concernsAccess(name) && effect === 'inert' && rule === undefined);

  // The format of these files is detected from their content.
  expect(unchecked.map(({ name }) => name)).toEqual(['ssl.keystore.type', 'ssl.truststore.type']);
});

test.each([
  'alter.config.policy.class.name',
  'authorizer.class.name',
  'client.quota.callback.class',
  'create.topic.policy.class.name',
  'principal.builder.class',
  'sasl.oauthbearer.jwt.validator.class',
  'security.providers',
  'ssl.engine.factory.class',
  'ssl.trustmanager.algorithm',
])('a plugin in %s is rejected at startup and at runtime, even if it is set for only one listener', (setting) => {
  for (const name of [setting, `listener.name.clients.${setting}`]) {
    const configs = new Map([[name, 'org.example.Plugin']]);

    expect(() => checkBrokerProperties(configs, [])).toThrow(`${name}=org.example.Plugin: must be`);
    expect(() => checkChangedConfigs('broker', configs, [name])).toThrow(`${name}=org.example.Plugin: must be`);
  }
});

test.each([
  ['ssl.trustmanager.algorithm', 'SunX509'],
  ['sasl.oauthbearer.jwt.validator.class', 'org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator'],
])("%s=%s is accepted, because this broker's built-in check is equivalent", (name, value) => {
  expect(checkBrokerProperties(new Map([[name, value]]), [])).toEqual([]);
});
