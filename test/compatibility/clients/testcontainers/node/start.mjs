// Starts a broker with Testcontainers, prints its address, and removes it when the standard input ends: start.mjs IMAGE
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';

const installed = createRequire(new URL('../../.cache/testcontainers/node/', import.meta.url));
const { KafkaContainer } = installed('@testcontainers/kafka');
const { Wait } = installed('testcontainers');

const kafka = await new KafkaContainer(process.argv[2]).withWaitStrategy(Wait.forLogMessage('Kafka Server started')).start();
console.log(`${kafka.getHost()}:${kafka.getMappedPort(9093)}`);
await text(process.stdin);
await kafka.stop();
