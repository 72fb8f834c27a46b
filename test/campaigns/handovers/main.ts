import { mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { javaProgram, onlyInstalled, pythonProgram } from '../../compatibility/clients/programs.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { longestPause, percentile } from '../../support/load/pauses.ts';
import { PipedProducer } from '../../support/load/piped-producer.ts';
import { ensureTopic, untilRead } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';
import { formatTable } from '../chaos/table.ts';
import { faultsOf, type Kind, kinds, Moves, topic } from './moves.ts';

const usage = `usage: npm run campaign handovers -- [--moves 100]
Moves leaders in every planned way, while Java and librdkafka write with acks=1. Checks that no record is lost, and prints the pauses.
  --moves N   number of moves (100)`;

const partitions = [0, 1, 2, 3, 4, 5];
const sendIntervalMs = 6;
const targetMs = 1000;

const { values } = parseArgs({ options: { moves: { type: 'string', default: '100' }, help: { type: 'boolean' } } });
const programs = onlyInstalled([javaProgram('Java', 'PlainProducer'), pythonProgram('librdkafka', 'confluent_plain.py')]);
if (values.help || !(Number(values.moves) > 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (programs.length < 2) {
  console.error("not installed: Apache Kafka's clients or confluent-kafka. Run npm run test:install.");
  process.exit(2);
}

/** Damage takes about 10 s and a slow disk a minute, so they are rare. */
function kindOf(move: number): Kind {
  if (move % 50 === 19) return 'slow disk';
  return move % 20 === 9 ? 'damage' : kinds[move % 5]!;
}

async function run(directory: string): Promise<string[]> {
  await using cleanup = new AsyncDisposableStack();
  const brokers = await BrokerProcesses.prepare(4, {
    directory,
    logsToFiles: true,
    args: ['--config=auto.leader.rebalance.enable=false', '--config=leader.imbalance.check.interval.seconds=1'],
    launch: (id) => ({ nodeArgs: ['--import', join(import.meta.dirname, 'faulty-disk.ts')], env: { FAULTS: faultsOf(directory, id) } }),
  });
  let isClean = false;
  cleanup.defer(() => brokers.stop({ keep: !isClean }));
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => void cleanup.disposeAsync().finally(() => process.exit(130)));
  for (const id of brokers.ids) brokers.startBroker(id);
  await brokers.waitUntilInSync();
  const client = cleanup.use(new KafkaClient(brokers.bootstrap));
  await ensureTopic(client, topic, partitions.length);
  const history = new History();
  /** The times of the acknowledgements of each producer in each partition. */
  const lanes: { readonly name: string; readonly times: number[] }[] = [];
  const producers = programs.map(({ client: name, command, before }) => {
    const producer = new PipedProducer(command, [...before, brokers.bootstrap, topic, 'acks=1']);
    cleanup.defer(() => producer.program.signal('SIGKILL'));
    const own = partitions.map(() => ({ name, times: [] as number[] }));
    lanes.push(...own);
    const timer = setInterval(() => {
      for (const partition of partitions) {
        const value = `${name}/${history.sends.length}`;
        const send = history.send({ process: name, partition, values: [value], isOrdered: false, mayBeDuplicated: true });
        const acknowledged = (offset?: number) => {
          own[partition]!.times.push(performance.now());
          send.acknowledged(offset);
        };
        producer.send(partition, value, { ...send, acknowledged });
      }
    }, sendIntervalMs);
    cleanup.defer(() => clearInterval(timer));
    return { producer, timer };
  });
  const allWrite = (since = performance.now()) => until(() => lanes.every(({ times }) => (times.at(-1) ?? 0) > since + 300));
  await allWrite();

  const moves = new Moves(brokers, client);
  const done: { kind: Kind; leaders: number; pauses: number[] }[] = [];
  for (let move = 0; move < Number(values.moves); move++) {
    const [kind, before, from] = [kindOf(move), await moves.partitions(), performance.now()];
    await moves[kind]();
    await allWrite();
    const leaders = (await moves.partitions()).filter(({ leader }, index) => leader !== before[index]!.leader).length;
    const pauseOf = ({ times }: (typeof lanes)[number]) => longestPause(times.splice(0), from, performance.now());
    const pauses = programs.map(({ client: name }) => Math.round(Math.max(...lanes.filter((lane) => lane.name === name).map(pauseOf))));
    done.push({ kind, leaders, pauses });
    console.log(
      `${process.uptime().toFixed(0)} s: move ${move + 1}, ${kind}: ${leaders} new leaders, pauses of ${pauses.join(' and ')} ms`,
    );
  }
  for (const { timer } of producers) clearInterval(timer);
  await Promise.all(producers.map(({ producer }) => producer.close()));

  let duplicates = 0;
  for (const partition of partitions) {
    await untilRead(client, () => client.endOffset(topic, partition));
    const { records } = await untilRead(client, () => client.readCommitted(topic, partition));
    history.read({ process: 'final', partition, requestedOffset: 0, finalReading: 1 }, records);
    duplicates += records.length - new Set(records.map(({ value }) => String(value))).size;
  }
  const rows = kinds.flatMap((kind) => {
    const ofKind = done.filter((each) => each.kind === kind);
    const cells = programs.map((_, index) =>
      [50, 100]
        .map((percent) =>
          percentile(
            ofKind.map(({ pauses }) => pauses[index]!),
            percent,
          ),
        )
        .join(' / '),
    );
    return ofKind.length === 0
      ? []
      : [[kind, String(ofKind.length), String(ofKind.reduce((sum, { leaders }) => sum + leaders, 0)), ...cells]];
  });
  console.log(
    `\n${formatTable([['kind', 'moves', 'new leaders', ...programs.map(({ client: name }) => `${name}: median / longest pause in ms`)], ...rows])}`,
  );
  const longest = Math.max(...done.flatMap(({ pauses }) => pauses));
  console.log(
    `${history.count('acknowledged')} records acknowledged, ${duplicates} duplicates; longest pause ${longest} ms (target ${targetMs})`,
  );
  const strays = brokers.ids.flatMap((id) => readdirSync(brokers.dataDirectoryOf(id)).filter((name) => name.endsWith('-stray')));
  const failed = history.count('unknown');
  const problems = [
    ...check(history),
    ...strays.map((name) => `stray directory ${name}`),
    ...(failed > 0 ? [`${failed} sends failed`] : []),
  ];
  isClean = problems.length === 0;
  return problems;
}

const directory = mkdtempSync(join(tmpdir(), 'handovers-'));
const problems = await run(directory);
console.log(problems.length === 0 ? 'passed' : [...problems, `the logs and the data are in ${directory}`, 'FAILED'].join('\n'));
process.exit(problems.length === 0 ? 0 : 1);
