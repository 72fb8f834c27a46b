# Alerts for a kafka-lite-cluster. docs/operating/metrics.md says what to do about each one.
groups:
  # One alert for each kind of problem that /readyz, doctor and the console show. `unless` hides a mere consequence of another problem.
  - name: kafka-lite-cluster-problems
    rules:
      # Every broker reports all problems. Ignore a broker that misses a controller which exists, because that broker is cut off.
      - record: kafkalite:problem
        expr: |
          max by (kafka_cluster, kind, broker, consumergroup) (
            kafkalite_problem unless on (kafka_cluster, instance) (
              kafkalite_problem{kind="no-controller"} and on (kafka_cluster) kafka_controller_kafkacontroller_activecontrollercount == 1
            )
          )

      - alert: KafkaLiteNoController
        expr: kafkalite:problem{kind="no-controller"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has no controller'
          description: No majority of the voters is available. Until then, no leaders are elected and no topics can be created.

      - alert: KafkaLiteOfflinePartitions
        expr: kafkalite:problem{kind="offline-partitions"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partitions of {{ $labels.kafka_cluster }} have no leader
          description: Clients can neither write to them nor read from them. Run kafka-lite-cluster topic recover -b HOST:PORT to see why.

      - alert: KafkaLiteUnderMinIsr
        expr: kafkalite:problem{kind="below-min-isr"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partitions of {{ $labels.kafka_cluster }} reject writes
          description: Their ISR is smaller than min.insync.replicas.

      - alert: KafkaLiteBrokerDown
        expr: kafkalite:problem{kind="broker-down"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} is down
          description: It is fenced, or does not respond to the other brokers. The cluster tolerates fewer failures until it returns.

      - alert: KafkaLiteDiskTakesNoRecords
        expr: kafkalite:problem{kind="disk-unwritable"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} cannot write records
          description: Its disk is full, hangs or has failed. Partitions without other replicas take no writes. Run kafka-lite-cluster doctor -b HOST:PORT to see how to free space. See "A full disk" in docs/operating/full-disk.md.

      - alert: KafkaLiteRecordsMissing
        expr: kafkalite:problem{kind="missing-records"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} leads a partition, but lacks committed records
          description: Run kafka-lite-cluster doctor -b HOST:PORT.

      - alert: KafkaLiteRecordsDamaged
        expr: kafkalite:problem{kind="damaged-records"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} has damaged records
          description: No replica or backup has repaired them yet. Run kafka-lite-cluster doctor -b HOST:PORT.

      - alert: KafkaLiteReplicaUnusable
        expr: kafkalite:problem{kind="offline-replicas"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Replicas on broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} are offline
          description: Their log is corrupt, or the disk was too full to open it.

      - alert: KafkaLiteBackupStale
        expr: kafkalite:problem{kind="backup-stale"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has no recent restore point'
          description: New records are not in the backup, and the disks may fill up. Run kafka-lite-cluster backup status -b HOST:PORT.

      - alert: KafkaLiteBucketUnusable
        expr: kafkalite:problem{kind="bucket-unusable"} unless on (kafka_cluster) kafkalite:problem{kind="backup-stale"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} cannot use its bucket
          description: Run kafka-lite-cluster backup status -b HOST:PORT.

      - alert: KafkaLiteUnderReplicated
        expr: kafkalite:problem{kind="under-replicated"} unless on (kafka_cluster) kafkalite:problem{kind=~"broker-down|disk-unwritable|disk-slow"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Partitions of {{ $labels.kafka_cluster }} are under-replicated
          description: All brokers run, but some replicas lag behind their leaders.

      - alert: KafkaLiteDiskSlow
        expr: kafkalite:problem{kind="disk-slow"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} has a slow disk
          description: Other brokers take over where they can. Check the disk and its I/O limits.

      - alert: KafkaLiteDiskAlmostFull
        expr: kafkalite:problem{kind="disk-almost-full"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} is almost full
          description: The broker rejects records when less than 5 % and less than 256 MiB of the disk are free. Run kafka-lite-cluster doctor -b HOST:PORT to see how to free space. See "A full disk" in docs/operating/full-disk.md.

      - alert: KafkaLiteClockJump
        expr: kafkalite:problem{kind="clock-jump"}
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The clock of broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} has jumped
          description: Run kafka-lite-cluster doctor -b HOST:PORT.

      - alert: KafkaLiteNotVoting
        expr: kafkalite:problem{kind="not-voting"} unless on (kafka_cluster) kafkalite:problem{kind="broker-down"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} has not become a voter
          description: The metadata quorum tolerates fewer failures. Run kafka-lite-cluster quorum describe -b HOST:PORT.

      - alert: KafkaLitePossibleLoss
        expr: kafkalite:problem{kind="possible-loss"}
        labels: { severity: warning }
        annotations:
          summary: Replicas on broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} may have lost acknowledged records
          description: Run kafka-lite-cluster doctor -b HOST:PORT. It names the partitions and offsets, and the command that ends this alert.

      - alert: KafkaLiteSizeLimitIneffective
        expr: kafkalite:problem{kind="size-limit"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} can fill up despite log.retention.total.size
          description: The limit is too high, or has too little to delete. Run kafka-lite-cluster doctor -b HOST:PORT to see which. See "A full disk" in docs/operating/full-disk.md.

      - alert: KafkaLiteNoSpareVoter
        expr: kafkalite:problem{kind="no-spare-voter"} unless on (kafka_cluster) kafkalite:problem{kind="broker-down"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.kafka_cluster }} loses its controller if one more voter fails'
          description: Run at least three brokers, and three voters.

      - alert: KafkaLiteReplicasShareRack
        expr: kafkalite:problem{kind="shared-rack"}
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Replicas of a partition in {{ $labels.kafka_cluster }} share a rack, although more racks exist
          description: The failure of that rack can block writes. Run kafka-lite-cluster cluster balance -b HOST:PORT.

      - alert: KafkaLiteUnbalanced
        expr: kafkalite:problem{kind="unbalanced"} unless on (kafka_cluster) kafkalite:problem{kind=~"broker-down|disk-unwritable|disk-slow"}
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Some brokers of {{ $labels.kafka_cluster }} have many more replicas or leaders than others
          description: Run kafka-lite-cluster cluster balance -b HOST:PORT.

      - alert: KafkaLiteBackupDamaged
        expr: kafkalite:problem{kind="backup-damaged"}
        labels: { severity: warning }
        annotations:
          summary: Objects in the backup of {{ $labels.kafka_cluster }} are missing or damaged
          description: Some restore points are lost. Run kafka-lite-cluster backup verify --bucket=URL to see which.

      - alert: KafkaLiteCertificateExpires
        expr: kafkalite:problem{kind="certificate-expires"}
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: A certificate of broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} expires soon, or has expired
          description: Renew the file in ssl.keystore.location. A broker with --secure does that itself, if a broker with ca-key.pem is running.

      - alert: KafkaLiteGroupBehind
        expr: kafkalite:problem{kind="group-behind"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Group {{ or $labels.consumergroup "(one of many)" }} of {{ $labels.kafka_cluster }} is behind
          description: Run kafka-lite-cluster group describe NAME -b HOST:PORT to see why.

      - alert: KafkaLiteOldClient
        expr: kafkalite:problem{kind="old-client"}
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker }} of {{ $labels.kafka_cluster }} refuses a client that is too old for Kafka 4
          description: Run kafka-lite-cluster doctor -b HOST:PORT to see which client, and how to fix it.

      - alert: KafkaLiteHealthUnknown
        expr: kafkalite:problem{kind="unknown"} unless on (kafka_cluster) kafkalite:problem{kind=~"no-controller|broker-down"}
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: A part of {{ $labels.kafka_cluster }} could not be checked for 30 minutes
          description: Alerts for that part do not work. Run kafka-lite-cluster doctor -b HOST:PORT.

  # Brokers cannot know these problems. They need a history, or a view from outside.
  - name: kafka-lite-cluster-observations
    rules:
      - alert: KafkaLiteTargetDown
        expr: up{job="kafka-lite-cluster"} == 0 unless on (kafka_cluster) kafkalite_problem{kind="broker-down"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot scrape the broker at {{ $labels.instance }}
          description: No other broker reports it as down. Either all brokers are down, or Prometheus cannot reach this one.

      - alert: KafkaLiteBrokerRestarts
        expr: changes(process_start_time_seconds{job="kafka-lite-cluster"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: The broker at {{ $labels.instance }} has restarted {{ $value }} times in 30 minutes
          description: The broker's log has the reason, unless the system has killed it for lack of memory.

      # One incident affects many partitions, so count how often the counter rises, not by how much.
      - alert: KafkaLiteInSyncReplicasFlap
        expr: max by (kafka_cluster, follower) (changes(kafkalite_replication_lag_shrinks_total[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.follower }} of {{ $labels.kafka_cluster }} repeatedly leaves the ISR while it runs
          description: Its network, disk or CPU is too slow.

      - alert: KafkaLiteSeveralControllers
        expr: sum by (kafka_cluster) (kafka_controller_kafkacontroller_activecontrollercount) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has {{ $value }} active controllers'
          description: After a network partition or a hang, an old controller can stay active for a few seconds, but not for longer.

      - alert: KafkaLiteUncleanElection
        expr: sum by (kafka_cluster) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: A replica outside the ISR became a leader in {{ $labels.kafka_cluster }}
          description: An operator or unclean.leader.election.enable has allowed this. Acknowledged records may be lost.

      # The range bridges controller elections, which would otherwise restart the six hours.
      - alert: KafkaLiteGoalNotReached
        expr: max by (kafka_cluster, kind) (max_over_time(kafkalite_cluster_goals[5m])) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has not reached its goal "{{ $labels.kind }}" for six hours'
          description: The goal is blocked, or its throttle is too low. Run kafka-lite-cluster cluster status -b HOST:PORT.

      - alert: KafkaLiteBackupDisabled
        expr: |
          max by (kafka_cluster) (kafkalite_backup_enabled) == 0
          and on (kafka_cluster) max_over_time(kafkalite_backup_enabled[7d]) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} had a backup, but its brokers now run without --bucket'
          description: New records are not in the backup.

      - alert: KafkaLiteDiskFillsUp
        expr: |
          predict_linear(kafkalite_log_directory_free_bytes[1h], 4 * 3600) < 0
          unless on (kafka_cluster, instance) kafkalite_log_directory_state{state="full"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of the broker at {{ $labels.instance }} will be full within four hours
          description: The forecast uses the growth of the last hour. See "A full disk" in docs/operating/full-disk.md.

      # The brokers compare their disks with each other. This alert also fires if all disks are slow.
      - alert: KafkaLiteFsyncSlow
        expr: |
          histogram_quantile(0.99, sum by (kafka_cluster, instance, le) (rate(kafkalite_fsync_seconds_bucket[5m]))) > 0.5
          unless on (kafka_cluster) kafkalite_problem{kind=~"disk-slow|disk-unwritable"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: An fsync on the broker at {{ $labels.instance }} takes {{ $value | humanizeDuration }} (p99)
          description: Producers wait for the fsync.

      - alert: KafkaLiteEventLoopLate
        expr: kafkalite_event_loop_lag_seconds{quantile="0.99"} > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The event loop of the broker at {{ $labels.instance }} lags by {{ $value | humanizeDuration }}
          description: The broker needs more than one CPU core, or gets less than one.

      - alert: KafkaLiteMetricsIncomplete
        expr: kafkalite_scrape_success == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The broker at {{ $labels.instance }} cannot collect the {{ $labels.collector }} metrics
          description: The broker's log contains the reason. Alerts that use these metrics do not work.
