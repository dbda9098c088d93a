# Unit tests of the shipped alerts: promtool test rules Tests/Monitoring/alerts_test.yaml
# Most failures begin at 1m and end at 2m. Each check lists all alerts that fire, so an extra one fails it too.
rule_files: [../../Packaging/helm/configsync/monitoring/alerts.yaml]
evaluation_interval: 15s
tests:
  - name: everything is down
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x3 0x600'}
      - {series: 'up{job="configsync-run",instance="r"}', values: '1x3 0x600'}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ProcessDown"}', value: 2}, {labels: '{alertname="AllProcessesDown"}', value: 2}]}
      - {expr: *firing, eval_time: 2h, exp_samples: [{labels: '{alertname="ProcessDown"}', value: 2}, {labels: '{alertname="AllProcessesDown"}', value: 2}]}
  - name: everything vanishes from service discovery
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x3 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="AllProcessesDown"}', value: 1}, {labels: '{alertname="MetricsMissing"}', value: 1}]}
      - {expr: *firing, eval_time: 2h, exp_samples: [{labels: '{alertname="MetricsMissing"}', value: 1}]}
  - name: one of two jobs vanishes
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'up{job="configsync-run",instance="r"}', values: '1x3 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="AllProcessesDown"}', value: 1}]}
  - name: nothing was ever scraped
    interval: 15s
    input_series: []
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="MetricsMissing"}', value: 1}]}
  - name: members in a job named etcd are covered, and a real etcd is not
    interval: 15s
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: '1x3 0x3'}
      - {series: 'configsync_raft_term{job="etcd",instance="a"}', values: '2x3 stale'}
      - {series: 'configsync_health_problems{job="etcd",instance="b",cause="no_leader"}', values: '0x3 1x3'}
      - {series: 'up{job="kube-etcd",instance="k"}', values: '0x7'}
      - {series: 'etcd_server_has_leader{job="kube-etcd",instance="l"}', values: '0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ProcessDown"}', value: 1}, {labels: '{alertname="NoLeader"}', value: 1}]}
  - name: one member is down
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'up{job="configsync",instance="b"}', values: '1x3 0x3 1x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="member_unreachable"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ProcessDown"}', value: 1}, {labels: '{alertname="FaultToleranceLost"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a restart between two scrapes is no alert
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'up{job="configsync",instance="b"}', values: '1x3 0 1x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 1m15s, exp_samples: []}
  - name: only two voters remain
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="no_fault_tolerance"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="FaultToleranceLost"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: quorum is lost
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'etcd_server_has_leader{job="configsync",instance="a"}', values: '1x3 0x3 1x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="no_leader"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="NoLeader"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a member is fenced
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_member_fenced{job="configsync",instance="b"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="data_differ"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="MemberFenced"}', value: 1}, {labels: '{alertname="DataDiffer"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: the quota is full
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="quota_full"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="QuotaFull"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: the master key is unavailable
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="member_alarm"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="MemberUnhealthy"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: certificates expire
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="member_certificate_expiring"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="consumer_certificate_expiring"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="reconciler_certificate_expiring"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="CertificateExpiring"}', value: 3}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: several members report one lost reconciler
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="reconciler_lost"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="b",source="s",cause="reconciler_lost"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ReconcilerLost"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: Git is unreachable
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="source_stale"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourceNeedsAttention"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a reconciler is stalled
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="s",cause="reconciler_stalled"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourceNeedsAttention"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a reconciler has lost the store
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_source_state{job="configsync-run",instance="r",source="s",state="failing"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="s",cause="reconciler_failing"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourceNeedsAttention"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a refusal fires for as long as it lasts
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x600'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="commit_refused"}', values: '0x3 1x500 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="CommitRefused"}', value: 1}]}
      - {expr: *firing, eval_time: 2h, exp_samples: [{labels: '{alertname="CommitRefused"}', value: 1}]}
      - {expr: *firing, eval_time: 2h7m, exp_samples: []}
  - name: keys drift
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="source_drifted"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourceDrifted"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a handover stays unfinished
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="keys_unclaimed"}', values: '1x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="KeysUnclaimed"}', value: 1}]}
  - name: a prefix matches no key
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="prefix_unmatched"}', values: '1x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="PrefixUnmatched"}', value: 1}]}
  - name: an owner is unknown
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="owner_unknown"}', values: '1x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="OwnerUnknown"}', value: 1}]}
  - name: a change of a source stays pending
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="source_change_pending"}', values: '1x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="SourceChangePending"}', value: 1}]}
  - name: commit statuses fail, which the reconciler and a member both report
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_announcements_failing{job="configsync-run",instance="r",position="statuses[0]"}', values: '0x3 1x3 0x3'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="statuses_failing"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="AnnouncementsFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a restored source waits
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="source_restored"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourceRestored"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a consumer vanishes
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="consumer_missing"}', values: '1x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="ConsumerOutOfSync"}', value: 1}]}
  - name: a source is suspended
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",source="s",cause="source_suspended"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="SourcePaused"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a relay vanishes and returns
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="relay_missing"}', values: '0x3 1x7 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: []}
      - {expr: *firing, eval_time: 2m30s, exp_samples: [{labels: '{alertname="RelayUnhealthy"}', value: 1}]}
      - {expr: *firing, eval_time: 3m, exp_samples: []}
  - name: a consumer rejects its keys
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="consumer_rejected"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ConsumerRejected"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a program keeps failing for a minute, and later for five
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'configsync_health_problems{job="configsync",instance="a",cause="consumer_failing"}', values: '1x3 0x3 1x19 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="ConsumerFailing"}', value: 1}]}
  - name: a rollout bakes, stalls for two minutes, and awaits approval for hours
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-run",instance="r"}', values: '1x1000'}
      - {series: 'configsync_rollout_phase{job="configsync-run",instance="r",source="app",phase="baking"}', values: '1x39 0x7 1x39 0x900'}
      - {series: 'configsync_rollout_phase{job="configsync-run",instance="r",source="app",phase="stalled"}', values: '0x39 1x7 0x940'}
      - {series: 'configsync_rollout_phase{job="configsync-run",instance="r",source="app",phase="approval"}', values: '0x87 1x900'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="app",cause="rollout_stalled"}', values: '0x39 1x7 0x940'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="app",cause="rollout_failed"}', values: '0x1000'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m45s, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: []}
      - {expr: *firing, eval_time: 4h, exp_samples: []}
  - name: a rollout stays stalled
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-run",instance="r"}', values: '1x1000'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="app",cause="rollout_stalled"}', values: '0x3 1x39 0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m45s, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="RolloutStalled"}', value: 1}]}
      - {expr: *firing, eval_time: 11m, exp_samples: []}
  - name: a rollout fails
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-run",instance="r"}', values: '1x1000'}
      - {series: 'configsync_health_problems{job="configsync-run",instance="r",source="app",cause="rollout_failed"}', values: '0x3 1x3 0x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="RolloutFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: the database nears its quota
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="configsync",instance="a"}', values: '79x39 81x39'}
      - {series: 'etcd_server_quota_backend_bytes{job="configsync",instance="a"}', values: '100x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="DatabaseNearQuota"}', value: 1}]}
  - name: leaders keep changing
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'etcd_server_leader_changes_seen_total{job="configsync",instance="a"}', values: '1x39 1+1x39'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 18m, exp_samples: [{labels: '{alertname="ManyElections"}', value: 1}]}
  - name: the disk is slow
    interval: 15s
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x80'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="configsync",instance="a",le="0.064"}', values: '0x80'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="configsync",instance="a",le="0.512"}', values: '0+9x80'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="configsync",instance="a",le="+Inf"}', values: '0+9x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="SlowDisk"}', value: 1}]}
  - name: a healthy relay is no alert, even if it refused clients long ago
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_ready{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_seconds_since_contact{job="configsync-relay",instance="z"}', values: '2x80'}
      - {series: 'configsync_relay_replica_bytes{job="configsync-relay",instance="z"}', values: '80x80'}
      - {series: 'configsync_relay_max_replica_bytes{job="configsync-relay",instance="z"}', values: '100x80'}
      - {series: 'configsync_relay_connections{job="configsync-relay",instance="z"}', values: '80x80'}
      - {series: 'configsync_relay_max_connections{job="configsync-relay",instance="z"}', values: '100x80'}
      - {series: 'configsync_relay_reports_failing{job="configsync-relay",instance="z"}', values: '0x80'}
      - {series: 'configsync_relay_cache_failing{job="configsync-relay",instance="z"}', values: '0x80'}
      - {series: 'configsync_relay_refused_total{job="configsync-relay",instance="z",flag="max-client-connections"}', values: '7x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: []}
  - name: the only relay is down
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x3 0x3 1x3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ProcessDown"}', value: 1}, {labels: '{alertname="AllProcessesDown"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a relay without a replica is not also stale
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_ready{job="configsync-relay",instance="z"}', values: '0x7 1x7'}
      - {series: 'configsync_relay_seconds_since_contact{job="configsync-relay",instance="z"}', values: '0+15x7 0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="RelayNotReady"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a relay that loses its upstream is only stale
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_ready{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_seconds_since_contact{job="configsync-relay",instance="z"}', values: '0x3 0+15x15 0x7'}
      - {series: 'configsync_relay_reports_failing{job="configsync-relay",instance="z"}', values: '0x3 1x15 0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m45s, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="RelayStale"}', value: 1}]}
      - {expr: *firing, eval_time: 4m45s, exp_samples: [{labels: '{alertname="RelayStale"}', value: 1}]}
      - {expr: *firing, eval_time: 5m, exp_samples: []}
  - name: a relay's replica nears its limit
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_replica_bytes{job="configsync-relay",instance="z"}', values: '79x39 81x39'}
      - {series: 'configsync_relay_max_replica_bytes{job="configsync-relay",instance="z"}', values: '100x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="RelayReplicaNearLimit"}', value: 1}]}
  - name: a relay's connections near their limit
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_connections{job="configsync-relay",instance="z"}', values: '79x39 81x39'}
      - {series: 'configsync_relay_max_connections{job="configsync-relay",instance="z"}', values: '100x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="RelayConnectionsNearLimit"}', value: 1}]}
  - name: a relay refuses clients
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_refused_total{job="configsync-relay",instance="z",flag="max-client-connections"}', values: '0x80'}
      - {series: 'configsync_relay_refused_total{job="configsync-relay",instance="z",flag="max-waiting-requests"}', values: '0x3 2x76'}
    promql_expr_test:
      - {expr: *firing, eval_time: 45s, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="RelayRefusingClients"}', value: 1}]}
      - {expr: *firing, eval_time: 7m, exp_samples: []}
  - name: a relay's reports fail
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_seconds_since_contact{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_reports_failing{job="configsync-relay",instance="z"}', values: '0x3 1x7 0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m45s, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="RelayReportsFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 3m, exp_samples: []}
  - name: a relay can't save its replica
    interval: 15s
    input_series:
      - {series: 'up{job="configsync-relay",instance="z"}', values: '1x80'}
      - {series: 'configsync_relay_cache_failing{job="configsync-relay",instance="z"}', values: '0x3 1x23 0x7'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m45s, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="RelayCacheFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 7m, exp_samples: []}
  - name: a TLS file is corrupt
    interval: 1m
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x30'}
      - {series: 'configsync_tls_files_refused{for="clients"}', values: '0x1 1x19 0x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="TLSFileInvalid"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
  - name: an issuer's keys can't be refreshed
    interval: 1m
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x30'}
      - {series: 'configsync_oidc_fetch_failing', values: '0x1 1x19 0x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="OIDCKeysStale"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
  - name: a rewrap is pending
    interval: 1m
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x30'}
      - {series: 'configsync_master_key_rewrap_pending', values: '0x1 1x19 0x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="RewrapPending"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
  - name: a backup is overdue
    interval: 1m
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x30'}
      - {series: 'configsync_health_problems{cause="backup_overdue"}', values: '0x1 1x19 0x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="BackupFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
  - name: a sink is out of sync
    interval: 1m
    input_series:
      - {series: 'up{job="configsync",instance="a"}', values: '1x30'}
      - {series: 'configsync_sink_in_sync{sink="api"}', values: '1x1 0x19 1x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="SinkOutOfSync"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
  - name: a cluster without any backup starts the wait for its first
    interval: 1m
    input_series:
      - {series: configsync_backup_last_success_seconds, values: '0x4 300x4'}
    promql_expr_test:
      - {expr: &missing 'count(ALERTS{alertname="BackupMissing",alertstate="pending"})', eval_time: 3m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *missing, eval_time: 8m, exp_samples: []}
