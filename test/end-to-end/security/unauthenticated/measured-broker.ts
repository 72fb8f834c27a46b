/**
 * A broker that reports its memory to the parent process. Run it with --expose-gc. The first argument is JSON with its settings. It sends its
 * ports when it is ready, a {@link Measurement} for the message `measure`, and the charged bytes for any other message.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { memoryDisk, nodePlatform } from '#platform';
import { requireKoffi } from '#platform/node/optimizations/libc.ts';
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

const [tls, plain] = (await freePorts(2)) as [number, number];
const platform = { ...nodePlatform(), disk: memoryDisk() };
const hosts = ['127.0.0.1'];
const broker = await Broker.start({
  platform,
  config: {
    nodeId: 1,
    port: tls,
    hosts,
    listenerName: 'TLS',
    moreListeners: [{ name: 'PLAIN', hosts, port: plain, advertised: { host: hosts[0]!, port: plain } }],
    peers: [],
    directory: '/data',
    properties: new Map(Object.entries(JSON.parse(process.argv[2]!))),
  },
  http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
});
await broker.whenReady(60_000);

const budget = broker.telemetry.services.memory.unauthenticated;

async function measure(): Promise<Measurement> {
  // Collect twice, because Node frees native objects only after their JavaScript objects are gone.
  gc!();
  await sleep(20);
  gc!();
  const { hblkhd, uordblks } = mallinfo();
  const retainedBytes = process.memoryUsage().heapUsed + Number(hblkhd) + Number(uordblks);
  return { retainedBytes, chargedBytes: budget.usedBytes };
}

process.on('message', async (message) => process.send!(message === 'measure' ? await measure() : budget.usedBytes));
process.on('disconnect', () => process.exit());
process.send!({ tls, plain });
