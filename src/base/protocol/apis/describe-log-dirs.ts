import { describeLogDirsResultExtensions } from '../extensions/tagged-fields.ts';
import { array, bool, defineApi, errorCode, int32, int64, type RequestOf, type ResponseOf, string } from '../schema/index.ts';

/** DescribeLogDirs: returns the log directories of this broker, with the size of each replica. */
export const describeLogDirs = defineApi({
  key: 35,
  name: 'DescribeLogDirs',
  versions: '1-5',
  flexible: '2+',
  listeners: ['broker'],
  request: {
    /** Topics to describe; null returns all topics. */
    topics: array({ topic: string('topicName'), partitions: array(int32(), { unique: true }) }, { nullable: '0+', unique: ['topic'] }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode({ versions: '3+', ignorable: true }),
    results: array({
      errorCode: errorCode(),
      logDir: string(),
      topics: array({
        name: string(),
        partitions: array({
          partitionIndex: int32(),
          partitionSize: int64(),
          /**
           * Number of offsets that the replica is behind the high watermark. For a replica that is moving to this directory: number of
           * offsets that it is behind the current replica.
           */
          offsetLag: int64(),
          isFutureKey: bool(),
        }),
      }),
      totalBytes: int64({ versions: '4+', default: -1n, ignorable: true }),
      usableBytes: int64({ versions: '4+', default: -1n, ignorable: true }),
      isCordoned: bool({ versions: '5+', default: false, ignorable: true }),
      ...describeLogDirsResultExtensions,
    }),
  },
});

export type DescribeLogDirsRequest = RequestOf<typeof describeLogDirs>;
export type DescribeLogDirsResponse = ResponseOf<typeof describeLogDirs>;
