import { expect, test } from 'vitest';
import { readContainer } from '#cli/broker/testing.ts';
import { imageEnvironment, type Service } from './run-set-up.ts';
import { setUps } from './set-ups.ts';

const read = ({ names, environment, files, volumes }: Service) =>
  readContainer({ ...imageEnvironment(), ...environment }, { hostName: names.at(-1)!, files, volumes });

test('the Dockerfile sets no Kafka setting, and does not choose to run the broker without security', () => {
  expect(imageEnvironment()).toEqual({ KAFKA_LITE_CONTAINER: 'true' });
});

test.for(setUps.filter(({ refusals }) => refusals === undefined))('the settings are complete: $name', async (setUp) => {
  const { services, brokers = [1], data = '/data' } = setUp;

  const nodes = await Promise.all(services.map(read));

  const isBroker = ({ properties }: (typeof nodes)[number]) => properties.get('process.roles') !== 'controller';
  expect(nodes.filter(isBroker).map(({ id }) => id)).toEqual(brokers);
  expect(nodes[0]!.directory).toBe(data);
  expect(nodes.flatMap(({ notes }) => notes).filter((note) => note.includes('unknown'))).toEqual([]);
  for (const [index, { port, moreListeners }] of nodes.entries()) {
    const targets = services[index]!.ports!.map((pair) => Number(pair.split(':')[1]));
    expect([port, ...moreListeners.map((listener) => listener.port)]).toEqual(expect.arrayContaining(targets));
  }
});

test.for(setUps.filter(({ refusals }) => refusals !== undefined))('each service refuses to start with the expected error: $name', async ({
  services,
  refusals,
}) => {
  const messages = await Promise.all(services.map((service) => read(service).catch((error: Error) => error.message)));

  expect(messages).toEqual(refusals!.map((text) => expect.stringContaining(text)));
});
