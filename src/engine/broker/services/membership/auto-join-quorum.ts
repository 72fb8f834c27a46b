import { type Address, backoffMs, backoffs, type Clock, type Logger, sleep } from '#platform';
import { addRaftVoter } from '#protocol/apis/add-raft-voter.ts';
import { controllerListenerName, type Raft } from '#raft';
import type { LocalCluster } from '../../requests/local-cluster.ts';

/** Maximum number of voters. More voters would slow down metadata changes and improve availability only slightly. */
const maxVoters = 5;
const requestTimeoutMs = 25_000;

interface JoiningBroker {
  readonly raft: Pick<Raft, 'voters' | 'directoryId'>;
  readonly cluster: Pick<LocalCluster, 'nodeId' | 'send'>;
}

export interface AutoJoinOptions {
  /** The advertised address of this node. */
  readonly address: Address;
  readonly clock: Clock;
  readonly log: Logger;
  readonly isStopping: () => boolean;
}

/**
 * Adds this broker to the voters of the metadata quorum, for `controller.quorum.auto.join.enable` (KIP-1186). Call this after the broker
 * has registered. Retries until this broker is a voter, or the quorum has enough other voters.
 */
export async function joinQuorum(
  { raft, cluster }: JoiningBroker,
  { address: { host, port }, clock, log, isStopping }: AutoJoinOptions,
): Promise<void> {
  const { nodeId } = cluster;
  while (!isStopping() && raft.voters.length < maxVoters && !raft.voters.some(({ id }) => id === nodeId)) {
    const listeners = [{ name: controllerListenerName, host, port }];
    const request = { clusterId: null, timeoutMs: requestTimeoutMs, voterId: nodeId, voterDirectoryId: raft.directoryId, listeners };
    const error = await cluster.send('controller', addRaftVoter, request, { timeoutMs: 2 * requestTimeoutMs }).then(
      ({ errorCode, errorMessage }) => (errorCode === 'NONE' ? undefined : `${errorCode}: ${errorMessage}`),
      (failure: Error) => failure.message,
    );
    if (error === undefined) {
      log.info({}, 'this broker is now a voter of the metadata quorum');
      return;
    }
    log.debug({}, `cannot become a voter of the metadata quorum yet: ${error}`);
    await sleep(clock, backoffMs(backoffs.external));
  }
}
