/** Each operation of a test cluster is in all four fronts: the library, HTTP, Python and Java. An exception needs a reason. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isOfferedOverHttp } from '../src/products/embed/control/control-routes.ts';
import { ActiveFault } from '../src/products/embed/faults/fault.ts';
import { KafkaCluster } from '../src/products/embed/kafka-cluster.ts';
import { BrokerHandle } from '../src/products/embed/methods/broker-handle.ts';
import { listRemoteOperations, type RemoteOperation } from '../src/products/embed/methods/definitions.ts';
import { WaitFor } from '../src/products/embed/methods/wait-for.ts';

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', path), 'utf8');
const classes = { cluster: KafkaCluster, injection: ActiveFault, broker: BrokerHandle, waitFor: WaitFor };

/** Lists the strings in the calls that the public classes of a language send to `test-cluster`. */
function commandsIn(...paths: string[]): string[] {
  const calls = paths.flatMap((path) => read(path).match(/\b(?:call|_wait)[(,].*/g) ?? []);
  return calls.flatMap((call) => call.match(/(?<=")\w+(?=")/g) ?? []);
}

const python = commandsIn('python/src/kafka_lite_cluster/_cluster.py', 'python/src/kafka_lite_cluster/_faults.py');
const java = commandsIn('java/src/main/java/io/github/kafkalitecluster/TestCluster.java');

interface Front {
  readonly front: string;
  readonly has: (operation: RemoteOperation) => boolean;
  /** The reason for each missing operation. */
  readonly lacks: Readonly<Record<string, string>>;
}

test.each<Front>([
  { front: 'the library', has: ({ target, method }) => method in classes[target].prototype, lacks: {} },
  { front: 'HTTP', has: isOfferedOverHttp, lacks: { createTopics: 'it can name files, and the HTTP API has a route for it' } },
  { front: 'Python', has: ({ name }) => python.includes(name), lacks: {} },
  { front: 'Java', has: ({ name }) => java.includes(name), lacks: {} },
])('$front has each operation, or a reason why not', ({ has, lacks }) => {
  const missing = [...listRemoteOperations().values()].filter((operation) => !has(operation));

  expect(missing.map(({ name }) => name)).toEqual(Object.keys(lacks));
});
