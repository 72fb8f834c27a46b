import type { SetUp } from './set-up.ts';

const ownDirectory = '/data';
/** The data directories of the images of Confluent and Apache Kafka, Bitnami and wurstmeister, and the defaults of Kafka itself. */
const otherDirectories = ['/var/lib/kafka/data', '/bitnami/kafka/data', '/tmp/kraft-combined-logs', '/tmp/kafka-logs', '/kafka/kafka-logs'];

/** Puts the data on the volume that the user has mounted for another image. Existing data in /data stays in use. */
export function fillDataDirectory(setUp: SetUp): void {
  if (setUp.get('log.dir') !== undefined) return;
  const mountPoints = (setUp.read('/proc/self/mountinfo') ?? '').split('\n').map((line) => line.split(' ')[4]);
  // A mount at /tmp is for temporary files.
  const volumes = mountPoints.filter((path) => path !== undefined && path !== '/tmp');
  const mounted = otherDirectories.filter((directory) => volumes.some((path) => `${directory}/`.startsWith(`${path}/`)));
  const used = [...mounted, ownDirectory].find((directory) => setUp.disk.stat(`${directory}/meta.properties`) !== undefined);
  setUp.fill('log.dirs', used ?? mounted[0] ?? ownDirectory, 'the default of the image');
}

/** Refuses a directory that Apache Kafka has written, unless `adopt` has prepared it. The broker would change it for good. */
export function refuseDataOfKafka(setUp: SetUp, directory: string): void {
  const properties = setUp.read(`${directory}/meta.properties`);
  // Java writes the date into a comment.
  if (properties === undefined || !/^(#\s*\w.*\d:\d\d:\d\d|version=0)/m.test(properties)) return;
  if (setUp.disk.stat(`${directory}/metadata-election.json`) !== undefined) return;
  const usedZooKeeper = /^version=0/m.test(properties);
  const keep = usedZooKeeper ? 'copy the topics with `topic copy`' : `stop all brokers and run \`adopt\` on their directories`;
  setUp.refuse(
    `${directory} contains the data of Apache Kafka. Nothing in it was changed. To keep the data, ${keep}. To start empty, mount a new volume:`,
    `volumes: ['NEW-NAME:${directory}']`,
  );
}
