/** The remedies that several faults share. Each states a rule, and nothing about the run or the service's code. */
export const advice = {
  repeat:
    'Kafka can deliver a record twice. A repeat must change nothing, and write the same output. Add a check for repeats, or correct the one that you have.',
  transaction:
    'Kafka can deliver a record twice. For exactly once, write the output and commit the offsets in one transaction, and abort it after any error.',
  streams:
    'Kafka can deliver a record twice, and Kafka Streams then updates its state twice. Set processing.guarantee=exactly_once_v2, and read the output with read_committed.',
  loss: 'Commit an offset, or remove a row from an outbox, only after its writes have succeeded, also for a repeat. Many clients commit automatically before that. If the service reports the failure to its caller instead, let the test check the response.',
  outage: 'If the database fails, retry with pauses until it is back, or keep the record in a dead-letter topic. Commit only after that.',
  halfDone:
    'A handler can be interrupted after any step. Make all steps in one transaction, or make each repeatable and store the id last.',
  order: 'A retry can overtake or repeat other writes. Enable idempotence in the producer and give records a key, or wait for each write.',
  looping: 'A record that keeps failing blocks all later ones of its partition. Keep it in a dead-letter topic, and go on.',
  stalled: 'A consumer must go on after an error. If an error ends its loop, it must also end the process, so that it is restarted.',
  stuck: 'A service that cannot stop is killed in production. Close all its clients, and give each retry loop a way out.',
} as const;
