import { afterAll, beforeAll, expect, test } from 'vitest';
import { OptionError } from '../arguments/option-error.ts';
import { KafkaCluster } from '../kafka-cluster.ts';
import { useClusterWith } from '../runners/use-cluster.ts';
import { startCluster } from '../start-cluster.ts';
import { BrokerHandle } from './broker-handle.ts';
import { brokerMethods, clusterMethods, waitMethods } from './definitions.ts';
import { WaitFor } from './wait-for.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ topics: ['orders', 'copies'] });
});
afterAll(() => cluster.close());

const classes = [
  { name: 'KafkaCluster', type: KafkaCluster, methods: clusterMethods, instance: () => cluster },
  { name: 'BrokerHandle', type: BrokerHandle, methods: brokerMethods, instance: () => cluster.broker(1) },
  { name: 'WaitFor', type: WaitFor, methods: waitMethods, instance: () => cluster.waitFor },
];

/** Calls a method as a program without types would. */
const call = async (instance: object, method: string, ...args: unknown[]) => Reflect.get(instance, method).apply(instance, args);

test.each(classes)('every public method of $name has an entry in the table of parameter rules', ({ type, methods }) => {
  const names = Object.entries(Object.getOwnPropertyDescriptors(type.prototype))
    .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
    .map(([name]) => name);

  expect(Object.keys({ ...methods.waiting, ...methods.immediate }).sort()).toEqual(names.sort());
});

test.each(classes)(
  'every parameter of $name rejects a value of the wrong type, and the error names the parameter',
  async ({ methods, instance }) => {
    const valid: Record<string, unknown> = {
      topic: 'orders',
      subject: 'orders-value',
      groupId: 'billing',
      state: 'empty',
      lag: 0,
      partition: 0,
      options: {},
      test() {},
    };
    for (const [method, { parameters }] of Object.entries<{ parameters: object }>({ ...methods.waiting, ...methods.immediate })) {
      const names = Object.keys(parameters);
      for (const [index, name] of names.entries()) {
        for (const wrong of [null, Number.NaN, true, Symbol('wrong'), name === 'test' ? {} : () => {}]) {
          const calling = call(instance(), method, ...names.slice(0, index).map((earlier) => valid[earlier]), wrong);

          await expect(calling).rejects.toThrow(OptionError);
          await expect(calling).rejects.toThrow(`${method}(): ${name.replace('...', '')}`);
        }
      }
    }
  },
);

test.each<[string, unknown[], string]>([
  ['produce', ['orders', { id: 1 }], 'produce(): records={…}: must be a string, or an object with a value. Examples: { value: { id: 1 } }'],
  ['produce', ['orders', 'key', 'value'], 'produce(): argument 3="value": too many arguments. Call produce(topic, records).'],
  ['produce', ['orders', ['a', { value: 'b', key: 7 }]], 'produce(): records[1].key=7: must be a string, bytes or null.'],
  ['produce', ['orders', { value: 'a', header: {} }], 'produce(): records.header={…}: unknown option. Did you mean headers?'],
  ['produce', ['orders', { value: 'a', headers: { n: 1 } }], 'produce(): records.headers.n=1: must be a string'],
  ['produce', ['orders', { value: 'a', timestamp: new Date('never') }], 'produce(): records.timestamp={…}: must be a Date'],
  ['produce', ['orders', ['a', { value: { ids: new Set() } }]], 'produce(): records[1].value={…}: JSON cannot express the value of "ids"'],
  ['records', ['orders', { n: '2' }], 'records(): options.n="2": must be an integer of at least 0.'],
  ['records', ['orders', { from: 'beginning' }], `records(): options.from="beginning": must be 'start', 'end', an offset or a Date.`],
  ['records', [], 'records(): topic=undefined: must be a non-empty string.'],
  ['deleteTopics', ['a', { topic: 'b' }], 'deleteTopics(): names[1]={…}: must be a non-empty string.'],
  ['inject', [{ drop: true, broker: 2 }], 'broker=2: must be one of 1.'],
  ['advanceTime', [Number.POSITIVE_INFINITY], 'advanceTime(): ms=Infinity: must be 0 or more milliseconds.'],
])('%s(%o) is rejected: %s', async (method, args, message) => {
  await expect(call(cluster, method, ...args)).rejects.toThrow(message);
});

test.each<[unknown, string]>([
  [null, 'options=null: must be an object.'],
  [3, 'options=3: must be an object.'],
  [{ logger: console }, 'logger={…}: must be an object with the methods debug, info, warn, error and child.'],
  [{ signal: new AbortController() }, 'signal={…}: must be an AbortSignal.'],
  [{ config: { 'num.partitions': [3] } }, 'config.num.partitions=[…]: must be a string, a number or a boolean.'],
  [{ directory: 5 }, 'directory=5: must be a non-empty string.'],
])('startCluster and useCluster reject the options %o: %s', async (options, message) => {
  const hooks = { beforeAll() {}, beforeEach() {}, afterAll() {} };

  await expect(startCluster(options as never)).rejects.toThrow(message);
  expect(() => useClusterWith(hooks, options as never)).toThrow(message);
});

test('produce() writes objects, arrays, numbers and booleans as JSON, as the HTTP API does', async () => {
  const values = [{ id: 2n ** 60n, at: new Date(0) }, [1], 1.5, false, { base64: 'aGk=' }, '{ "as": "is" }', null];

  await cluster.produce(
    'orders',
    values.map((value) => ({ value })),
  );
  await cluster.produce('copies', await cluster.records('orders'));

  expect((await cluster.records('copies')).map(({ value }) => value)).toEqual([
    '{"id":1152921504606846976,"at":"1970-01-01T00:00:00.000Z"}',
    ...['[1]', '1.5', 'false', 'hi', '{ "as": "is" }', null],
  ]);
});

test('deleteTopics() takes an array of names, as createTopics() does', async () => {
  await cluster.createTopics(['old']);

  await cluster.deleteTopics(['old']);

  await expect(cluster.records('old')).rejects.toThrow('topic old does not exist');
});
