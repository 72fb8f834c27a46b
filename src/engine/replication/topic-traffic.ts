/** Traffic counters of a topic on this broker, since the start of the broker. */
export class TopicTraffic {
  /** Number of records that local leaders have appended for producers and coordinators. */
  messagesIn = 0;
  bytesIn = 0;
  /** Bytes sent to consumers. */
  bytesOut = 0;
  /** Bytes fetched from leaders on other brokers. */
  replicationBytesIn = 0;
  /** Bytes sent to followers. */
  replicationBytesOut = 0;
  /** Number of produce requests. A request that contains several partitions of the topic counts once for each of them. */
  produceRequests = 0;
  failedProduceRequests = 0;
  /** Records that failed schema validation, whether they were rejected or only logged. */
  schemaInvalidRecords = 0;
  /** Batches whose schemas could not be validated, usually because the registry was unavailable. */
  schemaUncheckedBatches = 0;
  fetchRequests = 0;
  failedFetchRequests = 0;
}
