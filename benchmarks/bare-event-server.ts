/** Baseline for benchmarks/http-follow.ts: a minimal server that writes the body of each POST request to all open responses. */
import { createServer, type ServerResponse } from 'node:http';
import { monitorEventLoopDelay } from 'node:perf_hooks';

const samplingIntervalMs = 10;
const clients = new Set<ServerResponse>();
const delay = monitorEventLoopDelay({ resolution: samplingIntervalMs });
delay.enable();

const server = createServer(async (request, response) => {
  if (request.method === 'POST') {
    const chunks = await request.toArray();
    const event = Buffer.concat(chunks).toString();
    for (const client of clients) client.write(event);
    response.end();
  } else if (request.url === '/metrics') {
    // The same metric as on the metrics page of a broker.
    response.end(`kafkalite_event_loop_lag_seconds{quantile="1"} ${Math.max(0, delay.max / 1e9 - samplingIntervalMs / 1000)}\n`);
    delay.reset();
  } else {
    clients.add(response.on('close', () => clients.delete(response)));
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n\n');
  }
});
server.listen(Number(process.argv[2]), '127.0.0.1', () => process.send?.('listening'));
