// Uses an embedded cluster. Prints the global state of this process that has changed, as JSON.
import { cachedDataVersionTag } from 'node:v8';

function describeProcess() {
  const builtIns = { Reflect, Object, Array, Error, Function, Promise, Symbol, String, BigInt, JSON, Math, Date, Buffer };
  const owners = Object.entries(builtIns).flatMap(([name, owner]) => [
    [name, owner],
    [`${name}.prototype`, owner.prototype ?? {}],
  ]);
  const properties = [...owners, ['process.env', process.env]].flatMap(([name, owner]) =>
    Reflect.ownKeys(owner).map((key) => [`${name}.${String(key)}`, Object.getOwnPropertyDescriptor(owner, key).value]),
  );
  return new Map([
    ...Object.entries(builtIns),
    ...properties,
    // Only the names, because Node defines many globals on first use.
    ...Reflect.ownKeys(globalThis).map((key) => [`globalThis.${String(key)}`, true]),
    ['process.emitWarning', process.emitWarning],
    ['the hash of the flags of V8', cachedDataVersionTag()],
  ]);
}

// The first request adds the globals of Node's own HTTP client.
await fetch('data:,');
const before = describeProcess();

const { startCluster } = await import('kafka-lite-cluster');
const config = { 'max.message.bytes': 20_000_000 };
const cluster = await startCluster({ storage: 'disk', topics: { orders: { config } }, timeout: 120_000 });
// After the search of so large a batch, the search thread collects its garbage. It has done so when the second search ends.
await cluster.produce('orders', '.'.repeat(9_000_000));
for (const text of ['first', 'second'])
  await (await fetch(`${cluster.httpUrl}/v1/topics/orders/records?from=earliest&contains=${text}`)).text();
await cluster.close();
// Certificates need a library with a polyfill.
await (await startCluster({ security: { users: { shop: 'secret' } }, timeout: 120_000 })).close();

const after = describeProcess();
console.log(JSON.stringify([...new Set([...before.keys(), ...after.keys()])].filter((key) => !Object.is(before.get(key), after.get(key)))));
