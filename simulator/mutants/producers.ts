import { type Cluster, PartitionWriter, RemoteCluster, UnknownOutcomeError } from '#client';
import type { ResponseOf } from '#protocol';
import type { produce } from '#protocol/apis/produce.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

/** Bugs in the producer of this project's client (`src/base/client`). */
export const producerMutants: Readonly<Record<string, Mutant>> = {
  'producer-forgets-the-append': {
    breaks: 'the producer sends a batch again although the leader appended it before it lost its leadership (KAFKA-13574)',
    plant() {
      replaceMethod(
        RemoteCluster.prototype,
        'send',
        (send) =>
          async function (this: Cluster, to: unknown, api: { name: string }, ...rest: unknown[]) {
            const response = await send.call(this, to, api, ...rest);
            return api.name === 'Produce' ? removeBaseOffset(response) : response;
          },
      );
    },
  },
  'producer-writes-again': {
    breaks: 'the producer sends records again as a new batch although the first batch may have been appended',
    plant() {
      replaceMethod(
        PartitionWriter.prototype,
        'write',
        (write) =>
          async function (this: PartitionWriter, ...args: unknown[]) {
            try {
              return await write.apply(this, args);
            } catch (error) {
              if (error instanceof UnknownOutcomeError) return write.apply(this, args);
              throw error;
            }
          },
      );
    },
  },
};

/** Removes the base offset from error responses. With the base offset, the client would know that the leader has appended the batch. */
export function removeBaseOffset(response: ResponseOf<typeof produce>): ResponseOf<typeof produce> {
  const responses = response.responses.map((topic) => ({
    ...topic,
    partitionResponses: topic.partitionResponses.map((result) => (result.errorCode === 'NONE' ? result : { ...result, baseOffset: -1n })),
  }));
  return { ...response, responses };
}
