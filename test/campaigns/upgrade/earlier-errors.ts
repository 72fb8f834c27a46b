import type { Cluster } from '#client';
import { onShareErrors } from '../../support/load/share-responses.ts';

/**
 * Makes share group members retry after UNKNOWN_SERVER_ERROR from an earlier version. Before commit 61484b63, a broker responds with this
 * error if it cannot reach the share coordinator. That happens while the broker stops. The message can be that of any network error, so
 * only the version identifies this case. The same error from this checkout still fails the test.
 */
export function retryEarlierErrors(cluster: Cluster, runsEarlierVersion: (broker: number) => boolean): Cluster {
  return onShareErrors(cluster, (result, broker) => {
    if (result.errorCode === 'UNKNOWN_SERVER_ERROR' && typeof broker === 'number' && runsEarlierVersion(broker))
      result.errorCode = 'COORDINATOR_NOT_AVAILABLE';
  });
}
