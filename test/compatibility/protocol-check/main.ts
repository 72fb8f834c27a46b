/**
 * `npm run campaign protocol -- [DIR]` compares our message schemas with Kafka's message definitions: the JSON files in DIR and its
 * subdirectories, or those in the jars of `npm run test:install`. Prints each difference. Exits with 0 if there are none, 1 if there are
 * some, and 2 for invalid arguments.
 */
import { allApis } from '#protocol';
import { removedApis } from '#protocol/apis/testing.ts';
import { requestHeader, responseHeader } from '#protocol/frames/headers.ts';
import { storedMessages } from '#protocol/stored/testing.ts';
import { thirdParty } from '../clients/installed.ts';
import { compare } from './compare.ts';
import { readDefinitions, readDefinitionsInJars, shapeOfDefinition } from './kafka.ts';
import { shapeOfMessage, shapesOfApi, shapesOfRemovedApi } from './ours.ts';

const directory = process.argv[2] ?? thirdParty.kafkaTools;
if (directory === undefined || process.argv.length > 3 || directory.startsWith('--')) {
  console.error(
    "usage: npm run campaign protocol -- [DIR]\nDIR contains Apache Kafka's JSON message definitions. Without DIR, run npm run test:install first.",
  );
  process.exit(2);
}
const kafkaMessages = (process.argv[2] === undefined ? readDefinitionsInJars(directory) : readDefinitions(directory)).map(
  shapeOfDefinition,
);
if (kafkaMessages.length === 0) {
  console.error(`${directory} contains no message definitions (*.json).`);
  process.exit(2);
}
const ours = [
  ...[...allApis.values()].flatMap(shapesOfApi),
  ...removedApis.flatMap(shapesOfRemovedApi),
  ...[...storedMessages, requestHeader, responseHeader].map((message) => shapeOfMessage(message, 'stored')),
];
const differences = compare(kafkaMessages, ours);
for (const difference of differences) console.log(difference);
const fields = kafkaMessages.reduce((sum, message) => sum + message.fields.length, 0);
console.log(`${kafkaMessages.length} messages with ${fields} fields compared: ${differences.length} differences.`);
process.exitCode = differences.length === 0 ? 0 : 1;
