import Type from 'typebox';
import { readBackupStatus } from '#admin';
import { backupStates } from '#protocol/extensions/describe-backup.ts';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { nullable, oneOf } from '../route/schemas.ts';

const amount = (description: string) => nullable(Type.Integer(), description);

export const backupRoute: Route = jsonRoute({
  id: 'getBackup',
  method: 'GET',
  path: '/v1/backup',
  tag: 'Cluster',
  summary: 'Show the restore points and the problems of the backup',
  description: 'The status is 200 in every state of the backup. Not available in a gateway.',
  response: Type.Object({
    state: oneOf(backupStates, '`off` without a bucket, `starting` before the first restore point, `stale` above `maxAgeMs`'),
    bucket: nullable(Type.String(), 'URL of the bucket'),
    oldestPointMs: amount('Time of the oldest restore point, in milliseconds since 1970'),
    latestPointMs: amount('Time of the newest restore point, in milliseconds since 1970'),
    ageMs: amount('The newest restore point has everything that was committed this long ago'),
    maxAgeMs: Type.Integer({ description: '`bucket.upload.interval.ms` plus `bucket.stale.after.ms`' }),
    storedBytes: amount('Size of the records in the bucket'),
    problem: nullable(Type.String(), 'Why the last attempt has not created a restore point'),
    damageCount: Type.Integer({ description: 'Number of missing and damaged objects that the controller has found' }),
    damage: Type.Array(Type.String(), { description: 'Describes the first of these objects' }),
    brokers: Type.Array(
      Type.Object({
        id: Type.Integer(),
        pendingBytes: amount('Size of its records that are not uploaded yet. `null` if the broker does not respond'),
        diskFullInMs: amount('Time until its disk is full. `null` unless the backup is stale and the free space shrinks'),
        problem: nullable(Type.String(), 'Why it cannot read what the controller has uploaded'),
      }),
      { description: 'The running brokers' },
    ),
  }),
  async handle(_, { broker, cluster }) {
    if (broker === undefined) throw new HttpProblem(501, 'UNSUPPORTED_VERSION', 'A gateway has no backup, because Apache Kafka has none.');
    return readBackupStatus(cluster);
  },
});
