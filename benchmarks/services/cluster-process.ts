/** A child process of test-cluster.ts. Runs a test cluster until its parent disconnects. */
const [entryPoint, brokers] = process.argv.slice(2);
const { startCluster } = (await import(entryPoint!)) as typeof import('../../src/index.ts');
const cluster = await startCluster({ brokers: Number(brokers), topics: { orders: 3 } });
process.once('disconnect', () => void cluster.close());
process.send!(cluster.brokers.join(','));
