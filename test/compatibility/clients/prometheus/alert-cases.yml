# Cases for deploy/prometheus/alerts.yml that test/campaigns/alerts does not record: promtool test rules
rule_files:
  - ../../../../deploy/prometheus/alerts.yml

evaluation_interval: 1m

tests:
  - name: a healthy cluster
    interval: 15s
    input_series:
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="c", instance="b"}', values: '0x200' }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{kafka_cluster="c", instance="a"}', values: '1x200' }
      - { series: 'kafkalite_log_directory_free_bytes{kafka_cluster="c", instance="a"}', values: '100000000000-1000x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="0.01"}', values: '0+10x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="+Inf"}', values: '0+10x200' }
      - { series: 'kafkalite_event_loop_lag_seconds{kafka_cluster="c", instance="a", quantile="0.99"}', values: '0.002x200' }
      - { series: 'kafkalite_scrape_success{kafka_cluster="c", instance="a", collector="requests"}', values: '1x200' }
      - { series: 'kafkalite_cluster_goals{kafka_cluster="c", instance="a", kind="retire"}', values: '0x200' }
    promql_expr_test:
      - { expr: 'count(ALERTS)', eval_time: 45m, exp_samples: [] }

  - name: trends, and events that no story stages
    interval: 15s
    input_series:
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="two", instance="a"}', values: '1x200' }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="two", instance="b"}', values: '0x4 1x200' }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{kafka_cluster="c", instance="a"}', values: '0x170 1x30' }
      - { series: 'kafkalite_log_directory_free_bytes{kafka_cluster="c", instance="a"}', values: '100000000000-200000000x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="0.5"}', values: '0+1x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="1"}', values: '0+10x200' }
      - { series: 'kafkalite_fsync_seconds_bucket{kafka_cluster="c", instance="a", le="+Inf"}', values: '0+10x200' }
      - { series: 'kafkalite_event_loop_lag_seconds{kafka_cluster="c", instance="a", quantile="0.99"}', values: '0.5x200' }
      - { series: 'kafkalite_scrape_success{kafka_cluster="c", instance="a", collector="requests"}', values: '1x4 0x200' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples:
          - { labels: '{alertname="KafkaLiteSeveralControllers"}', value: 1 }
          - { labels: '{alertname="KafkaLiteUncleanElection"}', value: 1 }
          - { labels: '{alertname="KafkaLiteDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="KafkaLiteFsyncSlow"}', value: 1 }
          - { labels: '{alertname="KafkaLiteEventLoopLate"}', value: 1 }
          - { labels: '{alertname="KafkaLiteMetricsIncomplete"}', value: 1 }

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

  - name: broker 3 is cut off from the other brokers, but not from Prometheus
    interval: 1m
    input_series:
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{kafka_cluster="c", instance="1"}', values: '1x10' }
      - { series: 'kafkalite_problem{kafka_cluster="c", instance="1", kind="broker-down", broker="3"}', values: '1x10' }
      - { series: 'kafkalite_problem{kafka_cluster="c", instance="3", kind="broker-down", broker="1"}', values: '1x10' }
      - { series: 'kafkalite_problem{kafka_cluster="c", instance="3", kind="no-controller"}', values: '1x10' }
    promql_expr_test:
      - expr: 'count by (alertname, broker) (ALERTS)'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="KafkaLiteBrokerDown", broker="3"}', value: 1 }
