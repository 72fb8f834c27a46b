/** Lists the functions that run for a small Produce request and its disk flush, including getters. Unlike a time, their number is repeatable. */
import { once } from 'node:events';
import { Session } from 'node:inspector/promises';
import { connect } from 'node:net';

const requests = 200;
/** The embedded cluster records requests and injects faults. A broker process does neither. */
const ignored = /\/src\/(embed|platform\/embedded)\//;

const session = new Session();
session.connect();
await session.post('Profiler.enable');
// V8 counts only the functions that it compiles from now on.
await session.post('Profiler.startPreciseCoverage', { callCount: true });
const { startCluster } = await import('#embed');
const { buildRecordBatch, encodeRequest } = await import('#protocol');
const { produce } = await import('#protocol/apis/produce.ts');

await using cluster = await startCluster({ topics: { load: 1 }, storage: 'disk' });
const records = buildRecordBatch({ records: [{ value: Buffer.alloc(100) }], timestamp: Date.now() });
const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'load', partitionData: [{ index: 0, records }] }] };
const frame = Buffer.concat(encodeRequest(produce, 7, { correlationId: 1, clientId: 'load' }, request));
const [host, port] = cluster.bootstrap.split(':');
const socket = connect({ host: host!, port: Number(port), noDelay: true });

async function countCalls() {
  for (let sent = 0; sent < requests; sent++) {
    socket.write(frame);
    await once(socket, 'data');
  }
  return (await session.post('Profiler.takePreciseCoverage')).result;
}

await countCalls();
let total = 0;
for (const { url, functions } of await countCalls()) {
  const names = functions
    .filter(({ ranges }) => ranges[0]!.count >= 0.9 * requests)
    .map(({ functionName }) => functionName || '(anonymous)');
  if (names.length === 0 || !url.includes('/src/') || url.includes('/node_modules/') || ignored.test(url)) continue;
  total += names.length;
  console.log(`${url.slice(url.lastIndexOf('/src/') + 1)}: ${names.join(', ')}`);
}
console.log(`${total} functions`);
socket.destroy();
