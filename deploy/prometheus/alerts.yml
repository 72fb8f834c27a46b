# Alerts for a kafka-lite-cluster. docs/operating/metrics.md explains each alert and what to do.
groups:
  - name: kafka-lite-cluster
    rules:
      - alert: KafkaLiteBrokerDown
        expr: up{job="kafka-lite-cluster"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.instance }} does not respond
          description: Prometheus cannot scrape the broker. It has stopped, hangs, or is unreachable.

      - alert: KafkaLiteBrokerNotInService
        expr: max by (kafka_cluster) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} brokers of {{ $labels.kafka_cluster }} are fenced'
          description: Fenced brokers lead no partitions. The cluster tolerates fewer failures until they return.

      - alert: KafkaLiteNoController
        expr: sum by (kafka_cluster) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has no controller'
          description: No majority of the voters is available. Until then, no leaders are elected and no topics can be created.

      - alert: KafkaLiteSeveralControllers
        expr: sum by (kafka_cluster) (kafka_controller_kafkacontroller_activecontrollercount) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has {{ $value }} active controllers'
          description: After a network partition or a hang, an old controller can stay active for a few seconds, but not for longer.

      - alert: KafkaLiteNoSpareVoter
        expr: max by (kafka_cluster) (kafkalite_cluster_warning{kind="no-spare-voter"}) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.kafka_cluster }} loses its controller if one more voter fails'
          description: Start the voters that are down, or add brokers. If a broker will not return, run kafka-lite-cluster cluster retire ID.

      - alert: KafkaLiteOfflinePartitions
        expr: sum by (kafka_cluster) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.kafka_cluster }} have no leader'
          description: Clients can neither write to them nor read from them. Run kafka-lite-cluster topic recover to see why.

      - alert: KafkaLiteUnderMinIsr
        expr: sum by (kafka_cluster) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.kafka_cluster }} reject writes with acks=all'
          description: Their ISR is smaller than min.insync.replicas.

      - alert: KafkaLiteUnderReplicated
        expr: sum by (kafka_cluster) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.kafka_cluster }} are under-replicated'
          description: A broker is down, or its replicas lag behind the leaders.

      - alert: KafkaLiteInSyncReplicasFlap
        expr: sum by (kafka_cluster, instance) (increase(kafka_server_replicamanager_isrshrinks_total[30m])) > 10
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Replicas repeatedly leave the ISR of partitions on {{ $labels.instance }}
          description: The network or a disk is too slow, or a broker restarts repeatedly.

      - alert: KafkaLiteUncleanElection
        expr: sum by (kafka_cluster) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: A replica outside the ISR became a leader in {{ $labels.kafka_cluster }}
          description: An operator or unclean.leader.election.enable has allowed this. Acknowledged records may be lost.

      - alert: KafkaLiteReplicasShareRack
        expr: max by (kafka_cluster) (kafkalite_cluster_warning{kind="shared-rack"}) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Replicas of a partition in {{ $labels.kafka_cluster }} share a rack, although more racks exist
          description: The failure of that rack can block writes. Run kafka-lite-cluster cluster balance.

      - alert: KafkaLiteUnbalanced
        expr: max by (kafka_cluster) (kafkalite_cluster_warning{kind="unbalanced"}) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Some brokers of {{ $labels.kafka_cluster }} have many more replicas or leaders than others
          description: Run kafka-lite-cluster cluster balance.

      # The range bridges controller elections, which would otherwise restart the six hours.
      - alert: KafkaLiteGoalNotReached
        expr: max by (kafka_cluster, kind) (max_over_time(kafkalite_cluster_goals[5m])) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has not reached its goal "{{ $labels.kind }}" for six hours'
          description: The goal is blocked, or its throttle is too low. Run kafka-lite-cluster cluster status.

      # This also fires if the age is missing: without a restore point, without a controller, or if no broker reports.
      - alert: KafkaLiteBackupStale
        expr: |
          max by (kafka_cluster) (max_over_time(kafkalite_backup_enabled[7d])) == 1
          unless on (kafka_cluster) (kafkalite_backup_age_seconds <= kafkalite_backup_max_age_seconds)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kafka_cluster }} has no recent restore point'
          description: New records are not in the backup, and the disks may fill up. Run kafka-lite-cluster backup status.

      - alert: KafkaLiteBackupDamaged
        expr: max by (kafka_cluster) (kafkalite_backup_damaged_objects) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} objects in the backup of {{ $labels.kafka_cluster }} are missing or damaged'
          description: Some restore points are lost. Run kafka-lite-cluster backup verify to see which.

      - alert: KafkaLiteCertificateExpires
        expr: kafkalite_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The certificate of listener {{ $labels.listener }} on broker {{ $labels.instance }} expires within 30 days
          description: Renew the file in ssl.keystore.location. A broker with --secure does that itself, if a broker with ca-key.pem is running.

      - alert: KafkaLiteLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations:
          summary: The data directory of broker {{ $labels.instance }} has failed
          description: A write or an fsync failed. The broker no longer uses the directory.

      - alert: KafkaLiteReplicaUnusable
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} replicas on broker {{ $labels.instance }} are offline'
          description: Their log is corrupt, or the disk was too full to open it.

      - alert: KafkaLiteDiskTakesNoRecords
        expr: kafkalite_log_directory_state{state=~"full|hung"} == 1
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.instance }} cannot write records, its disk is {{ $labels.state }}
          description: Other brokers lead its partitions until the disk recovers. Partitions without other replicas reject writes.

      - alert: KafkaLiteDiskAlmostFull
        expr: kafkalite_log_directory_state{state="low"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of broker {{ $labels.instance }} is almost full
          description: The broker rejects records when less than 5 % and less than 256 MiB of the disk are free.

      - alert: KafkaLiteDiskFillsUp
        expr: predict_linear(kafkalite_log_directory_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The disk of broker {{ $labels.instance }} will be full within four hours
          description: The forecast uses the growth of the last hour.

      - alert: KafkaLiteDiskSlow
        expr: histogram_quantile(0.99, sum by (kafka_cluster, instance, le) (rate(kafkalite_fsync_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: An fsync on broker {{ $labels.instance }} takes {{ $value | humanizeDuration }} (p99)
          description: Producers with acks=all wait for the fsync.

      - alert: KafkaLiteEventLoopLate
        expr: kafkalite_event_loop_lag_seconds{quantile="0.99"} > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The event loop of broker {{ $labels.instance }} lags by {{ $value | humanizeDuration }}
          description: The broker needs more than one CPU core, or gets less than one.

      - alert: KafkaLiteLagGrows
        expr: |
          max by (kafka_cluster, consumergroup, topic) (deriv(kafka_consumergroup_lag_sum[10m])) > 0
          and max by (kafka_cluster, consumergroup, topic) (kafka_consumergroup_lag_sum) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The lag of group {{ $labels.consumergroup }} in topic {{ $labels.topic }} grows
          description: The lag grows by {{ $value | humanize }} records per second.

      - alert: KafkaLiteGroupFarBehind
        expr: max by (kafka_cluster, consumergroup) (kafka_consumergroup_group_max_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind
          description: This is the age of the first record that the group has not read.

      - alert: KafkaLiteMetricsIncomplete
        expr: kafkalite_scrape_success == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} cannot collect the {{ $labels.collector }} metrics
          description: The broker's log contains the reason. Alerts that use these metrics do not work.
