# Tests every alert in deploy/prometheus/alerts.yml, with values that must fire it and values that must not: promtool test rules
rule_files:
  - ../../../../deploy/prometheus/alerts.yml

evaluation_interval: 15s

tests:
  - name: a healthy cluster
    interval: 15s
    input_series:
      - { series: 'up{job="kafka-lite-cluster", instance="a"}', values: '1x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="c", instance="b"}', values: '0x200' }
      - { series: 'kafka_controller_kafkacontroller_fencedbrokercount{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafka_server_replicamanager_underreplicatedpartitions{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafka_server_replicamanager_isrshrinks_total{kafka_cluster="c", instance="a"}', values: '3x200' }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafka_server_replicamanager_offlinereplicacount{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafkalite_log_directory_free_bytes{kafka_cluster="c", instance="a"}', values: '100000000000-1000x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="0.01"}', values: '0+10x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="+Inf"}', values: '0+10x200' }
      - { series: 'kafkalite_event_loop_lag_seconds{kafka_cluster="c", instance="a", quantile="0.99"}', values: '0.002x200' }
      - { series: 'kafka_consumergroup_lag_sum{kafka_cluster="c", instance="a", consumergroup="g", topic="t"}', values: '500x200' }
      - { series: 'kafka_consumergroup_group_max_lag_seconds{kafka_cluster="c", instance="a", consumergroup="g", group="g"}', values: '3x200' }
      - { series: 'kafkalite_scrape_success{kafka_cluster="c", instance="a", collector="requests"}', values: '1x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="no-spare-voter"}', values: '0x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="shared-rack"}', values: '0x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="unbalanced"}', values: '0x200' }
      - { series: 'kafkalite_cluster_goals{kafka_cluster="c", instance="a", kind="retire"}', values: '0x200' }
      - { series: 'kafkalite_backup_enabled{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafkalite_backup_enabled{kafka_cluster="c", instance="b"}', values: '1x200' }
      - { series: 'kafkalite_backup_enabled{kafka_cluster="without", instance="a"}', values: '0x200' }
      - { series: 'kafkalite_backup_age_seconds{kafka_cluster="c", instance="a"}', values: '3x200' }
      - { series: 'kafkalite_backup_max_age_seconds{kafka_cluster="c", instance="a"}', values: '65x200' }
      - { series: 'kafkalite_backup_damaged_objects{kafka_cluster="c", instance="a"}', values: '0x200' }
      - { series: 'kafkalite_certificate_expiry_timestamp_seconds{kafka_cluster="c", instance="a", listener="SSL"}', values: '2700000x200' }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 45m, exp_samples: [] }

  - name: everything that can be wrong
    interval: 15s
    input_series:
      - { series: 'up{job="kafka-lite-cluster", instance="a"}', values: '1x4 0x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="none", instance="a"}', values: '1x4 0x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="two", instance="a"}', values: '1x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="two", instance="b"}', values: '0x4 1x200' }
      - { series: 'kafka_controller_kafkacontroller_fencedbrokercount{kafka_cluster="c", instance="a"}', values: '0x4 1x200' }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{kafka_cluster="c", instance="a"}', values: '0x4 2x200' }
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{kafka_cluster="c", instance="a"}', values: '0x4 1x200' }
      - { series: 'kafka_server_replicamanager_underreplicatedpartitions{kafka_cluster="c", instance="a"}', values: '0x4 1x200' }
      - { series: 'kafka_server_replicamanager_isrshrinks_total{kafka_cluster="c", instance="a"}', values: '0+1x200' }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{kafka_cluster="c", instance="a"}', values: '0x170 1x30' }
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{kafka_cluster="c", instance="a"}', values: '0x4 1x200' }
      - { series: 'kafka_server_replicamanager_offlinereplicacount{kafka_cluster="c", instance="a"}', values: '0x4 1x200' }
      - { series: 'kafkalite_log_directory_free_bytes{kafka_cluster="c", instance="a"}', values: '100000000000-200000000x200' }
      - { series: 'kafkalite_log_directory_state{kafka_cluster="c", instance="a", state="full"}', values: '1x200' }
      - { series: 'kafkalite_log_directory_state{kafka_cluster="c", instance="b", state="low"}', values: '1x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="0.5"}', values: '0+1x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="1"}', values: '0+10x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="+Inf"}', values: '0+10x200' }
      - { series: 'kafkalite_event_loop_lag_seconds{kafka_cluster="c", instance="a", quantile="0.99"}', values: '0.5x200' }
      # The group moves to another coordinator during this time.
      - { series: 'kafka_consumergroup_lag_sum{kafka_cluster="c", instance="a", consumergroup="g", topic="t"}', values: '0+100x90' }
      - { series: 'kafka_consumergroup_lag_sum{kafka_cluster="c", instance="b", consumergroup="g", topic="t"}', values: '_x90 9100+100x110' }
      - { series: 'kafka_consumergroup_group_max_lag_seconds{kafka_cluster="c", instance="a", consumergroup="g", group="g"}', values: '0x4 900x200' }
      - { series: 'kafkalite_scrape_success{kafka_cluster="c", instance="a", collector="requests"}', values: '1x4 0x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="no-spare-voter"}', values: '0x4 1x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="shared-rack"}', values: '0x4 1x200' }
      - { series: 'kafkalite_cluster_warning{kafka_cluster="c", instance="a", kind="unbalanced"}', values: '0x4 1x200' }
      - { series: 'kafkalite_backup_enabled{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafkalite_backup_age_seconds{kafka_cluster="c", instance="a"}', values: '0+15x200' }
      - { series: 'kafkalite_backup_max_age_seconds{kafka_cluster="c", instance="a"}', values: '65x200' }
      - { series: 'kafkalite_backup_damaged_objects{kafka_cluster="c", instance="a"}', values: '2x200' }
      # One cluster has never had a restore point, and the brokers of another one no longer report.
      - { series: 'kafkalite_backup_enabled{kafka_cluster="never", instance="a"}', values: '1x200' }
      - { series: 'kafkalite_backup_max_age_seconds{kafka_cluster="never", instance="a"}', values: '65x200' }
      - { series: 'kafkalite_backup_enabled{kafka_cluster="silent", instance="a"}', values: '1x4 stale' }
      - { series: 'kafkalite_backup_age_seconds{kafka_cluster="silent", instance="a"}', values: '3x4 stale' }
      - { series: 'kafkalite_backup_max_age_seconds{kafka_cluster="silent", instance="a"}', values: '65x4 stale' }
      - { series: 'kafkalite_certificate_expiry_timestamp_seconds{kafka_cluster="c", instance="a", listener="SSL"}', values: '2500000x200' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples:
          - { labels: '{alertname="KafkaLiteBrokerDown"}', value: 1 }
          - { labels: '{alertname="KafkaLiteBrokerNotInService"}', value: 1 }
          - { labels: '{alertname="KafkaLiteNoController"}', value: 1 }
          - { labels: '{alertname="KafkaLiteSeveralControllers"}', value: 1 }
          - { labels: '{alertname="KafkaLiteOfflinePartitions"}', value: 1 }
          - { labels: '{alertname="KafkaLiteUnderMinIsr"}', value: 1 }
          - { labels: '{alertname="KafkaLiteUnderReplicated"}', value: 1 }
          - { labels: '{alertname="KafkaLiteInSyncReplicasFlap"}', value: 1 }
          - { labels: '{alertname="KafkaLiteUncleanElection"}', value: 1 }
          - { labels: '{alertname="KafkaLiteLogDirectoryOffline"}', value: 1 }
          - { labels: '{alertname="KafkaLiteReplicaUnusable"}', value: 1 }
          - { labels: '{alertname="KafkaLiteDiskTakesNoRecords"}', value: 1 }
          - { labels: '{alertname="KafkaLiteDiskAlmostFull"}', value: 1 }
          - { labels: '{alertname="KafkaLiteDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="KafkaLiteDiskSlow"}', value: 1 }
          - { labels: '{alertname="KafkaLiteEventLoopLate"}', value: 1 }
          - { labels: '{alertname="KafkaLiteLagGrows"}', value: 1 }
          - { labels: '{alertname="KafkaLiteGroupFarBehind"}', value: 1 }
          - { labels: '{alertname="KafkaLiteMetricsIncomplete"}', value: 1 }
          - { labels: '{alertname="KafkaLiteNoSpareVoter"}', value: 1 }
          - { labels: '{alertname="KafkaLiteReplicasShareRack"}', value: 1 }
          - { labels: '{alertname="KafkaLiteUnbalanced"}', value: 1 }
          - { labels: '{alertname="KafkaLiteBackupStale"}', value: 3 }
          - { labels: '{alertname="KafkaLiteBackupDamaged"}', value: 1 }
          - { labels: '{alertname="KafkaLiteCertificateExpires"}', value: 1 }

  - name: a goal stays open during a controller election
    interval: 1m
    input_series:
      - { series: 'kafkalite_cluster_goals{kafka_cluster="c", instance="a", kind="retire"}', values: '1x180 stale' }
      - { series: 'kafkalite_cluster_goals{kafka_cluster="c", instance="b", kind="retire"}', values: '_x183 1x200' }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5h, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 6h10m
        exp_samples:
          - { labels: '{alertname="KafkaLiteGoalNotReached"}', value: 1 }
