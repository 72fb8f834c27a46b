import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { measureLists } from './console-lists.ts';
import { measureSearch } from './console-search.ts';
import { freshBundle } from './program.ts';
import { readProcessUsage } from './usage.ts';

const usage = `npm run benchmark console -- [--records N] [--compression CODEC] [--topics N] [--groups N]
Measures what the console needs from three brokers:
- a search through 10 million records in 6 partitions, and the latency of another producer during the search. --records 0 omits it
- the routes for lists, with 10,000 topics and 2,000 groups. --topics 0 omits them`;

const { values } = parseArgs({
  options: {
    records: { type: 'string' },
    compression: { type: 'string' },
    topics: { type: 'string' },
    groups: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const records = Number(values.records ?? 10_000_000);
const topics = Number(values.topics ?? 10_000);
const codecs = (values.compression?.split(',') ?? ['lz4', 'none']) as ('lz4' | 'none')[];

const options = { program: freshBundle() };
for (const compression of records === 0 ? [] : codecs) {
  await using cluster = await BrokerProcesses.start(3, options);
  await measureSearch(cluster, records, compression);
}
if (topics > 0) {
  await using cluster = await BrokerProcesses.start(3, options);
  const pids = cluster.ids.map((id) => cluster.pid(id));
  const measured = { port: cluster.port(1), cpuSeconds: () => readProcessUsage(pids).cpuSeconds };
  await measureLists(measured, topics, Number(values.groups ?? 2_000));
}
