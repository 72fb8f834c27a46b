/**
 * A broker that reports its memory to the parent process. Run it with --expose-gc. The first argument is JSON with its settings. It sends its
 * ports when it is ready, a {@link Measurement} for the message `measure`, the number of closed connections in its memory
 * for `retained`, and the charged bytes for `charged`. After `freeze`, its periodic timers do nothing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { memoryDisk, nodePlatform } from '#platform';
import { requireKoffi } from '#platform/node/optimizations/libc.ts';
import { countRetainedConnections } from '../../../support/closed-connections.ts';
import { freePorts } from '../../../support/ports.ts';

export interface Measurement {
  /** The heap and the memory from malloc, which includes buffers and the state of TLS connections. */
  readonly retainedBytes: number;
  readonly chargedBytes: number;
}

const koffi = requireKoffi() as unknown as {
  struct(name: string, fields: object): object;
  load(library: null): { func(name: string, result: object, parameters: []): () => Record<'hblkhd' | 'uordblks', number> };
};
const fields = ['arena', 'ordblks', 'smblks', 'hblks', 'hblkhd', 'usmblks', 'fsmblks', 'uordblks', 'fordblks', 'keepcost'];
const statistics = koffi.struct('mallinfo2', Object.fromEntries(fields.map((name) => [name, 'size_t'])));
const mallinfo = koffi.load(null).func('mallinfo2', statistics, []);

const names = ['CERTIFICATES', 'TLS', 'TOKENS', 'PLAIN'] as const;
export type Ports = Record<(typeof names)[number], number>;
const numbers = await freePorts(names.length);
const ports = Object.fromEntries(names.map((name, index) => [name, numbers[index]])) as Ports;
const platform = { ...nodePlatform(), disk: memoryDisk() };
let isFrozen = false;
const every = platform.clock.every.bind(platform.clock);
platform.clock.every = (intervalMs, callback) => every(intervalMs, () => isFrozen || callback());
const hosts = ['127.0.0.1'];
const broker = await Broker.start({
  platform,
  config: {
    nodeId: 1,
    port: ports[names[0]],
    hosts,
    listenerName: names[0],
    moreListeners: names.slice(1).map((name) => ({ name, hosts, port: ports[name], advertised: { host: hosts[0]!, port: ports[name] } })),
    peers: [],
    directory: '/data',
    properties: new Map(Object.entries(JSON.parse(process.argv[2]!))),
  },
  http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
});
await broker.whenReady(60_000);

const budget = broker.telemetry.services.memory.logins;

async function measure(): Promise<Measurement> {
  // Collect twice, because Node frees native objects only after their JavaScript objects are gone.
  gc!();
  await sleep(20);
  gc!();
  const { hblkhd, uordblks } = mallinfo();
  const retainedBytes = process.memoryUsage().heapUsed + Number(hblkhd) + Number(uordblks);
  return { retainedBytes, chargedBytes: budget.usedBytes };
}

const answers: Readonly<Record<string, () => unknown>> = {
  measure,
  retained: countRetainedConnections,
  charged: () => budget.usedBytes,
  freeze: () => (isFrozen = true),
};
process.on('message', async (message: string) => process.send!(await answers[message]!()));
process.on('disconnect', () => process.exit());
process.send!(ports);
