/** The part of docs/reference/differences.md that lists the rules which users can notice. docs/internals/own-rules.md has all rules. */

type Row = readonly [when: string, here: string, kafka: string];

const writes: readonly Row[] = [
  ['You write with `acks=all`', 'The response waits for an fsync on all in-sync replicas.', 'It waits for their page caches.'],
  [
    'You write with `acks=1`',
    'It is the same as `acks=all`: as [durable](../operating/reliability.md#what-is-guaranteed) and as slow, and it needs `min.insync.replicas` replicas.',
    'The leader responds alone, and a failover can lose the record.',
  ],
  [
    "A batch overtakes its producer's first batch in an empty partition, or the topic was recreated",
    'It gets the retriable error NOT_ENOUGH_REPLICAS once, [except from kafkajs](../internals/storage.md#producers).',
    'Kafka 4.4 accepts it. An overtaken batch then fails.',
  ],
  ['The ISR stays too small for 3 s', 'Waiting writes fail.', 'They wait for their timeout.'],
  ['A leader has just started', 'Writes wait up to 3 s, until each running follower has fetched once.', 'They wait only for the ISR.'],
  [
    'A restarted leader finds a gap in the sequence numbers of a producer',
    'It returns the retriable error NOT_ENOUGH_REPLICAS until each running follower has fetched once, and while it steps down.',
    'OUT_OF_ORDER_SEQUENCE_NUMBER at once.',
  ],
];

const leaders: readonly Row[] = [
  [
    'A leader moves as planned, or its broker stops',
    'Writes pause until the next leader has all records and is elected, usually below 0.5 s. A stopping broker waits up to 5 s for its followers. ElectLeaders fails if the preferred replica lags.',
    'Waiting writes fail, and their retries can be duplicates.',
  ],
  ['A broker dies or freezes', 'It is fenced at once if its port is closed, and otherwise after 3 s.', 'It is fenced after 9 s.'],
  ['Followers cannot connect to their leader', 'The leader steps down after 10 s.', 'It stays, and refuses `acks=all`.'],
  [
    'A leader hears neither the controller nor its followers',
    'After 3 s it sends clients to other brokers. If the other replicas are dead, reads and `acks=0` continue in the partitions that it leads.',
    'It keeps its clients.',
  ],
  ['A broker has no controller', 'It delivers no records of share groups.', 'It continues.'],
  [
    'A group coordinator is loading its log',
    'Heartbeat and SyncGroup return COORDINATOR_NOT_AVAILABLE, and clients retry.',
    'It accepts every heartbeat, also from a member that was removed.',
  ],
  ['A restarted leader has an older log than a follower', 'It steps down, unless it has acknowledged a record.', 'The follower truncates.'],
  [
    'No replica is known to have all records',
    'The controller elects the most recent log, when all replicas have reported.',
    'It elects the last known leader, or waits for you.',
  ],
];

const disks: readonly Row[] = [
  ['A disk is full', 'Writes fail with KAFKA_STORAGE_ERROR, and leaders move away, until there is space.', 'The broker stops.'],
  [
    'No fsync succeeds for 2.5 s, or one takes 30 s while others succeed',
    'Writes wait, and other brokers take over its partitions if they can.',
    'Nothing.',
  ],
  [
    'For 12 s, fsyncs take 100 ms, and [five times as long](../operating/lost-disks.md#a-slow-disk) as on the other brokers',
    'Its broker leaves leaderships and ISRs. It returns after 30 s at normal speed, or after 10 minutes if this happens again within an hour.',
    'Nothing.',
  ],
  ['Records are damaged', 'Reads of these offsets fail until the broker has repaired them from a copy.', 'Consumers get errors.'],
  ['All replicas that a reassignment keeps are damaged', 'The reassignment waits for a repair.', 'It completes.'],
  [
    'A follower has records that its leader lacks',
    'It moves them to a `-stray` directory. If they were committed, it goes offline instead.',
    'It deletes them.',
  ],
  ['A replica was down while compaction removed tombstones', 'It copies the whole log again.', 'Deleted keys come back.'],
  ['The clock jumps ahead', 'Retention ignores the jump.', 'Retention deletes records early.'],
];

const cluster: readonly Row[] = [
  ['Brokers come and go', 'The controller chooses the voters, and replaces one that is down for 60 s.', 'You change the voters.'],
  ['A broker from `--peers` starts late', 'Topics with too few replicas get one on that broker.', 'You reassign partitions.'],
  ['All brokers start, and a voter is missing', 'The election waits up to 10 s for that voter.', 'It starts at once.'],
  ['All brokers start', 'They wait up to 10 s for a last leader that is still opening its logs.', 'The first eligible replica leads.'],
  ['A broker finds that its peers have another cluster', 'It stops or joins them, and says why.', 'It logs errors.'],
  [
    'The cluster has a bucket',
    'Retention waits for uploads. A cluster that another one has replaced refuses records.',
    'It has no backup.',
  ],
];

const security: readonly Row[] = [
  [
    'Many clients log in at once',
    'Further clients [wait before their handshake](limits.md#connections-without-a-login), for up to 30 s.',
    'Only `max.connections` limits them.',
  ],
  [
    'A TLS handshake exceeds 32 KiB, a login message without a token 8 KiB, or a SCRAM nonce 1,024 characters',
    'The connection is closed.',
    "Java's limits for TLS and `sasl.server.max.receive.size` apply.",
  ],
  ['The data directory belongs to another account', 'The broker does not start.', 'It starts if it may write there.'],
];

function renderTable(title: string, rows: readonly Row[]): string[] {
  return ['', `### ${title}`, '', '| when | here | Apache Kafka |', '|---|---|---|', ...rows.map((row) => `| ${row.join(' | ')} |`)];
}

export const ownRules = [
  '## What the cluster does by itself',
  '',
  'Times are the defaults. [Our own rules](../internals/own-rules.md) gives the evidence and the test for each rule.',
  ...renderTable('Writes', writes),
  ...renderTable('Leaders', leaders),
  ...renderTable('Disks and logs', disks),
  ...renderTable('The cluster', cluster),
  ...renderTable('Security', security),
];
