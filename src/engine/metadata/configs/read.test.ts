import { expect, expectTypeOf, test } from 'vitest';
import { emptyImage } from '../image/image.ts';
import type { ConfigDefinition } from './definition.ts';
import { EffectiveConfigs } from './effective-configs.ts';
import { explainSubstitution, readValue } from './parse.ts';
import { type ConfigTexts, configTable, readConfig } from './read.ts';
import { checkBrokerProperties } from './validate.ts';

const definitions = (['broker', 'topic', 'group', 'client-metrics'] as const).flatMap((resource) => [...configTable(resource).values()]);

const configsWith = (properties: Record<string, string>) =>
  new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(properties)) });

/** Groups of texts that mean the same. */
function spellingsOf({ type, rule }: ConfigDefinition): string[][] {
  const words = type === 'boolean' ? ['true', 'false'] : rule?.words;
  if (words !== undefined) return words.map((word) => [word, word.toUpperCase(), word[0]!.toUpperCase() + word.slice(1), ` ${word}\t`]);
  if (type === 'double') return [['0.5', '.5', '+5E-1', '0.5d', ' 0.50F ']];
  if (type === 'list') return [['a,b', ' a , b ', 'a,b,a']];
  return [['int', 'short', 'long'].includes(type) ? ['2000', '+2000', '02000', ' 2000 '] : ['text', ' text ']];
}

test('for every config, all spellings of a value are parsed to the same value', () => {
  for (const definition of definitions) {
    for (const texts of spellingsOf(definition)) {
      const values = texts.map(
        (text) => readValue(definition, text) ?? readValue(definition, definition.substitution && definition.default),
      );
      expect(values, definition.name).toEqual(texts.map(() => values[0]));
      if (definition.substitution === undefined) expect(values[0], definition.name).toBeDefined();
    }
  }
});

test('every config default can be parsed, and causes no warning', () => {
  for (const definition of definitions.filter((each) => each.default !== null)) {
    expect(readValue(definition, definition.default), definition.name).toBeDefined();
    expect(explainSubstitution(definition, definition.default!)).toBeUndefined();
  }
});

test('a getter returns the type of its config, and a misspelled name does not compile', () => {
  const configs = configsWith({ 'delete.topic.enable': 'False', 'unclean.leader.election.enable': ' True' });
  const texts: ConfigTexts = new Map();

  expect(configs.broker(emptyImage, 'delete.topic.enable')).toBe(false);
  expect(configs.topic(emptyImage, 'orders', 'unclean.leader.election.enable')).toBe(true);
  expectTypeOf(configs.topic(emptyImage, 'orders', 'flush.mode')).toEqualTypeOf<'fsync' | 'os'>();
  expectTypeOf(configs.broker(emptyImage, 'broker.rack')).toEqualTypeOf<string | undefined>();
  expectTypeOf(() => [
    // @ts-expect-error misspelled
    configs.broker(emptyImage, 'delete.topics.enable'),
    // @ts-expect-error a config of brokers
    configs.topic(emptyImage, 'orders', 'log.retention.ms'),
    // @ts-expect-error misspelled
    configs.group(emptyImage, 'billing', 'share.isolation'),
    // @ts-expect-error misspelled
    readConfig('broker', texts, 'http.readonly'),
    // @ts-expect-error misspelled
    texts.get('log.dirz'),
  ]).toBeFunction();
});

test.each([
  ['socket.request.max.bytes', '209715200', 104_857_600],
  ['controlled.shutdown.enable', 'False', true],
  ['broker.session.timeout.ms', '0', 3000],
  ['offsets.topic.segment.bytes', '100000', 1_048_576],
  ['transaction.state.log.segment.bytes', '1', 1_048_576],
  ['share.coordinator.state.topic.segment.bytes', '1', 1_048_576],
  ['log.retention.hours', '-5', -1],
  ['log.dirs', '/a, /b', '/a'],
  ['sasl.enabled.mechanisms', 'GSSAPI,PLAIN', ['PLAIN']],
  ['max.connections.per.ip.overrides', 'app:100,::1:5,10.0.0.1:0', ['::1:5', '10.0.0.1:0']],
] as const)('%s=%s is used and described as %s, with a warning', (name, text, expected) => {
  const configs = configsWith({ [name]: text });

  expect(checkBrokerProperties(new Map([[name, text]]), [])).toEqual([
    expect.stringContaining(`using ${expected} instead of ${name}=${text}: `),
  ]);
  expect(configs.broker(emptyImage, name)).toEqual(expected);
  expect(configs.describeBroker(emptyImage, '1').find((config) => config.name === name)!.value).toBe(String(expected));
});

test("a topic keeps its records forever if the broker's retention config has any negative value", () => {
  expect(configsWith({ 'log.retention.ms': '-7' }).logConfig(emptyImage, 'orders').retentionMs).toBe(-1);
});

test.each([
  { properties: { 'max.connections.per.ip.overrides': 'intruder:0' }, because: 'a ban would be lifted' },
  { properties: { 'config.providers': 'env', 'ssl.key.password': `\${env:SECRET}` }, because: 'a placeholder would be the password' },
])('$properties is refused, because $because', ({ properties }) => {
  expect(() => checkBrokerProperties(new Map(Object.entries(properties)), [])).toThrow(Object.keys(properties).at(-1));
});
