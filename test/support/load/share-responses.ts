import type { Cluster, Recipient } from '#client';
import type { Api, ErrorName } from '#protocol';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';

/** The error of a ShareFetch or ShareAcknowledge response, or of one of its partitions. */
export interface ShareResult {
  errorCode: ErrorName;
  readonly errorMessage: string | null;
  readonly partitionIndex?: number;
}

interface ShareResponse extends ShareResult {
  readonly responses: readonly { readonly partitions: readonly ShareResult[] }[];
}

/** Wraps a cluster, and calls `onError` with each error in ShareFetch and ShareAcknowledge responses. `onError` may change the error code. */
export function onShareErrors(cluster: Cluster, onError: (result: ShareResult, broker: Recipient, api: Api) => void): Cluster {
  return {
    clock: cluster.clock,
    retryTimeoutMs: cluster.retryTimeoutMs,
    decompression: cluster.decompression,
    metadata: cluster.metadata,
    hasLiveMetadata: cluster.hasLiveMetadata,
    refresh: (names) => cluster.refresh(names),
    async send(to, api, request, options) {
      const response = await cluster.send(to, api, request, options);
      if (api.key !== shareFetch.key && api.key !== shareAcknowledge.key) return response;
      const whole = response as unknown as ShareResponse;
      for (const result of [whole, ...whole.responses.flatMap(({ partitions }) => partitions)])
        if (result.errorCode !== 'NONE') onError(result, to, api);
      return response;
    },
  };
}
