import type { SimulatedWorld } from '#simulated';
import type { WorkloadKind } from '../plan/plan.ts';
import type { CapturedRequest, RequestCapture } from './captured-requests.ts';

/**
 * API keys of requests that contain an epoch. Brokers use the epoch to detect late duplicates of these requests. Late duplicates of
 * WriteShareGroupState (85) contain older states, which never replace newer ones.
 */
const epochCheckedApis = new Set([1, 52, 53, 54, 56, 59, 63, 67, 85]);
/** API keys of AddPartitionsToTxn, AddOffsetsToTxn, EndTxn, WriteTxnMarkers and TxnOffsetCommit. */
const transactionApis = new Set([24, 25, 26, 27, 28]);
const produceApiKey = 0;
/**
 * Hosts whose produce requests contain sequence numbers. Without sequence numbers, brokers append the records of a duplicate request again,
 * as in Kafka.
 */
const idempotentHostPattern = /^idempotent-/;
/**
 * Hosts whose produce and transaction requests may be duplicated in the transactions workload. They either use a new producer epoch for
 * each transaction, or do not use transactions. With transaction version 1, a late duplicate could change the next transaction
 * (KAFKA-17754).
 */
const separateEpochHostPattern = /^(idempotent-|broker-|(transactional|copier)-v2-)/;
const maxRecordedRequests = 200;
const resendingHost = 'replayer';

/** Keeps the last requests to brokers. Faults send them again over new connections, like duplicates in a faulty network. */
export class RequestRecorder {
  readonly #requests: CapturedRequest[] = [];
  #next = 0;

  constructor(captured: RequestCapture, workload: WorkloadKind) {
    captured.listen((request) => {
      if (isHarmlessDuplicate(request, workload)) this.#requests[this.#next++ % maxRecordedRequests] = request;
    });
  }

  /** Returns the last requests, newest first. */
  takeNewest(count: number): CapturedRequest[] {
    const newest = Math.min(count, this.#requests.length);
    return Array.from(
      { length: newest },
      (_, index) => this.#requests[(this.#next - 1 - index + 2 * maxRecordedRequests) % maxRecordedRequests]!,
    );
  }
}

/** Sends a request again over a new connection with the same login, and ignores the response. */
export function resendRequest(world: SimulatedWorld, { to, bytes, login }: CapturedRequest): void {
  const connection = world.node(resendingHost).platform.network.connect(to);
  // Wait for the response to the login. A broker handles an earlier request as that of a client.
  const unsent = login.length === 0 ? [] : [bytes];
  connection.onData(() => {
    if (login.length === 0) connection.destroy();
    else if (unsent.length > 0) connection.write(unsent.splice(0));
  });
  connection.onClose(() => {});
  connection.write(login.length === 0 ? [bytes] : [...login]);
  world.after(5000, () => connection.destroy());
}

function isHarmlessDuplicate({ from, apiKey }: CapturedRequest, workload: WorkloadKind): boolean {
  if (workload === 'transactions' && (apiKey === produceApiKey || transactionApis.has(apiKey)))
    return separateEpochHostPattern.test(from.host);
  return apiKey === produceApiKey ? idempotentHostPattern.test(from.host) : epochCheckedApis.has(apiKey);
}
