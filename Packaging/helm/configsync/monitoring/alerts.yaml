# Prometheus alerts for configsync. Scrape every member and reconciler in jobs whose names contain "configsync".
# Give relays such a job of their own, so that they don't hide an outage of all members from AllProcessesDown.
# configsync_health_problems counts the problems that `configsync status` lists, which also names the fix for each.
groups:
  - name: configsync
    rules:
      - alert: ProcessDown
        expr: |
          up{job=~".*configsync.*"} == 0
            or up == 0 and on (job, instance) count_over_time(configsync_raft_term[6h])
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down, or can't be scraped."
          description: Check the process's log to find out why it exited, and restart it.
      - alert: AllProcessesDown
        expr: |
          count by (cluster, namespace, job) (count_over_time(up{job=~".*configsync.*"}[1h]))
            unless max by (cluster, namespace, job) (up{job=~".*configsync.*"}) == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: All processes in job {{ $labels.job }} are down or missing from service discovery.
          description: New commits can't reach services, which keep their current values. Restart the processes.
      - alert: MetricsMissing
        expr: absent(up{job=~".*configsync.*"}) and on () absent(configsync_health_problems)
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Prometheus is not scraping any member or reconciler.
          description: An outage would go unnoticed. Check the scrape configuration and service discovery.
      - alert: NoLeader
        expr: |
          etcd_server_has_leader{job=~".*configsync.*"} == 0
            or on (job, instance) configsync_health_problems{cause="no_leader"} > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.instance }} has no leader.
          description: Start the other members, and check the network between them.
      - alert: FaultToleranceLost
        expr: |
          max by (cluster, namespace, cause) (
            configsync_health_problems{cause=~"member_unreachable|member_not_started|no_fault_tolerance"}) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: The cluster is missing a member ({{ $labels.cause }}).
          description: Run 'configsync status' to see which member to start, add or promote.
      - alert: DataDiffer
        expr: max by (cluster, namespace) (configsync_health_problems{cause="data_differ"}) > 0
        labels: {severity: critical}
        annotations:
          summary: A member's data differs from the other members'.
          description: Run 'configsync status' to see which member to replace.
      - alert: MemberFenced
        expr: configsync_member_fenced == 1
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.instance }} is fenced and is not serving clients.
          description: Keep a copy of its data directory, then replace the member.
      - alert: QuotaFull
        expr: max by (cluster, namespace) (configsync_health_problems{cause="quota_full"}) > 0
        labels: {severity: critical}
        annotations:
          summary: The database has exceeded its quota, so the cluster is rejecting writes.
          description: Compact the history or raise the quota, then run 'configsync alarm disarm'.
      - alert: MemberUnhealthy
        expr: configsync_health_problems{cause=~"member_alarm|records_unreadable"} > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.instance }} can't use its master key or read its records ({{ $labels.cause }}).
          description: Run 'configsync status' and check the member's log.
      - alert: CertificateExpiring
        expr: |
          max by (cluster, namespace, source, cause) (
            configsync_health_problems{cause=~".+_certificate_expiring"}) > 0
        labels: {severity: warning}
        annotations:
          summary: A certificate has expired, or expires within 14 days ({{ $labels.cause }}).
          description: Run 'configsync status' to see which certificate to renew. Renewed certificates are loaded without a restart.
      - alert: TLSFileInvalid
        expr: configsync_tls_files_refused == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has an unreadable or corrupt certificate, key, CA or CRL file."
          description: The process still uses the previous file, but may not start again. Its log names the file to replace.
      - alert: OIDCKeysStale
        expr: configsync_oidc_fetch_failing == 1 or configsync_oidc_keys_refused == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} can't refresh the signing keys of an OIDC issuer.
          description: Logins will fail once the issuer rotates its keys. Check the member's log and its route to the issuer.
      - alert: RewrapPending
        expr: max by (cluster, namespace) (configsync_master_key_rewrap_pending) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The data key has not been encrypted with the current version of each master key.
          description: Don't retire the previous key yet. Run 'configsync secret master status', and check the leader's log.
      - alert: BackupFailing
        expr: max by (cluster, namespace, cause) (configsync_health_problems{cause=~"backup_failed|backup_overdue"}) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: The latest backup has failed or is overdue ({{ $labels.cause }}).
          description: Run 'configsync status' to see the error and the last good backup.
      - alert: SinkOutOfSync
        expr: configsync_sink_in_sync == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The ConfigMaps, Secrets or workloads of sink {{ $labels.sink }} may not have the latest keys.
          description: Run 'configsync status'. If it doesn't list the sink, the sink's log says why it can't read the store.
      - alert: ReconcilerLost
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="reconciler_lost"}) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: Source {{ $labels.source }} has no active reconciler.
          description: Start 'configsync run', or run 'configsync source retire' if the source no longer needs a reconciler.
      - alert: SourceNeedsAttention
        expr: |
          max by (cluster, namespace, source) (
            configsync_health_problems{cause=~"reconciler_failing|reconciler_stalled|source_stale|source_stopped"}
              or configsync_source_state{state=~"failing|stale|stopped"}) > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: A reconciler of source {{ $labels.source }} can't reach Git or the store, is hung, or has stopped.
          description: Run 'configsync status' and check the reconciler's log.
      - alert: AnnouncementsFailing
        expr: |
          configsync_announcements_failing == 1
            or on () max by (cluster, namespace, source) (configsync_health_problems{cause="statuses_failing"}) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: A reconciler can't deliver commit statuses or notifications. Without statuses, a required check blocks every merge.
          description: Run 'configsync status' to see the destination and the cause, such as an expired token.
      - alert: CommitRefused
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="commit_refused"}) > 0
        labels: {severity: warning}
        annotations:
          summary: The latest commit of source {{ $labels.source }} was refused.
          description: Run 'configsync status' to see the error, and push a commit that fixes or reverts it.
      - alert: SourceDrifted
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="source_drifted"}) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Keys in source {{ $labels.source }} have drifted from the live commit.
          description: Commit the new values, or revert them with 'configsync apply'.
      - alert: SourceRestored
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="source_restored"}) > 0
        labels: {severity: critical}
        annotations:
          summary: Source {{ $labels.source }} has not caught up since a restore, so new instances get the backup's values.
          description: Check 'configsync plan', and run 'configsync resume'.
      - alert: KeysUnclaimed
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="keys_unclaimed"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Source {{ $labels.source }} has given up keys that no source manages.
          description: Apply the new source, or take the prefix back. 'configsync status' names it.
      - alert: PrefixUnmatched
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="prefix_unmatched"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A prefix that source {{ $labels.source }} should publish matches no key.
          description: Commit keys under it, or correct it with 'configsync source set'. 'configsync status' names it.
      - alert: OwnerUnknown
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="owner_unknown"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The Git provider does not resolve an owner of source {{ $labels.source }}.
          description: Its reviews don't count. 'configsync status' names it, and the permission that the token may lack.
      - alert: SourceChangePending
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="source_change_pending"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Source {{ $labels.source }} has not applied the settings from 'configsync source set'.
          description: Give its reconciler the same settings. 'configsync status' shows them.
      - alert: SourcePaused
        expr: |
          max by (cluster, namespace, source, cause) (
            configsync_health_problems{cause=~"source_suspended|source_frozen"}) > 0
        labels: {severity: info}
        annotations:
          summary: Commits of source {{ $labels.source }} are on hold ({{ $labels.cause }}).
          description: Run 'configsync resume' when the suspension is no longer needed, or wait for the freeze to end.
      - alert: RolloutFailed
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="rollout_failed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: A rollout of source {{ $labels.source }} failed, and later commits are on hold.
          description: Run 'configsync rollout status' to see the reason, then revert the commit or run 'configsync rollout retry'.
      - alert: RolloutStalled
        expr: max by (cluster, namespace, source) (configsync_health_problems{cause="rollout_stalled"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A rollout of source {{ $labels.source }} is stalled because the health of its canaries is unknown.
          description: Run 'configsync rollout status' to see which canary or check is not responding.
      - alert: ConsumerRejected
        expr: max by (cluster, namespace) (configsync_health_problems{cause="consumer_rejected"}) > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: A consumer has rejected the latest configuration and is still using the previous one.
          description: Run 'configsync status' to see the reason, and push a fix or run 'configsync rollback'.
      - alert: ConsumerFailing
        expr: max by (cluster, namespace) (configsync_health_problems{cause="consumer_failing"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A program keeps failing on the latest configuration.
          description: Run 'configsync status' to see which one, and push a fix or run 'configsync rollback'.
      - alert: ConsumerOutOfSync
        expr: max by (cluster, namespace, cause) (configsync_health_problems{cause=~"consumer_missing|consumer_behind|consumer_duplicate"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A consumer may be missing commits ({{ $labels.cause }}).
          description: Run 'configsync status' to see which one.
      - alert: DatabaseNearQuota
        expr: |
          etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*configsync.*"} / etcd_server_quota_backend_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The database on member {{ $labels.instance }} is using more than 80% of its quota.
          description: Shorten --auto-compaction-retention, or raise --quota-backend-bytes.
      - alert: ManyElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*configsync.*"}[15m]) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} has seen more than 3 leader changes in 15 minutes.
          description: Check the members' disks and the network between them.
      - alert: SlowDisk
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*configsync.*"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The 99th percentile of fsync latency on member {{ $labels.instance }} is above 100 ms.
          description: Slow fsyncs delay every write. Move the data directory to a faster disk.
  # Leave this group out for a cluster that has no backups on purpose.
  - name: configsync-backup
    rules:
      - alert: BackupMissing
        expr: max by (cluster, namespace) (configsync_backup_last_success_seconds) == 0
        for: 50h
        labels: {severity: warning}
        annotations:
          summary: No backup of the cluster has ever been recorded.
          description: Check that the backup job can start, and that it passes --backup-max-age to 'configsync snapshot save'.
  - name: configsync-relay
    rules:
      - alert: RelayNotReady
        expr: configsync_relay_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} has no replica or can't check its callers, so it is not serving reads.
          description: Request its /readyz or check its log for the reason.
      - alert: RelayUnhealthy
        expr: max by (cluster, namespace, cause) (configsync_health_problems{cause=~"relay_missing|relay_stale"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A relay has stopped reporting or is out of sync, so its consumers may miss commits.
          description: Run 'configsync status' to see the relay, and how to retire it if it is permanently gone.
      - alert: RelayStale
        expr: configsync_relay_seconds_since_contact > 30 and configsync_relay_ready == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} is out of sync, so its consumers are not receiving new commits.
          description: Request its /health for the reason, and check its upstream and the network between them.
      - alert: RelayReplicaNearLimit
        expr: configsync_relay_replica_bytes / configsync_relay_max_replica_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The replica of relay {{ $labels.instance }} is using more than 80% of its size limit.
          description: Raise --max-bytes, or replicate fewer prefixes.
      - alert: RelayConnectionsNearLimit
        expr: configsync_relay_connections / configsync_relay_max_connections > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} is using more than 80% of its connection limit.
          description: Add a relay, or raise --max-client-connections and the file descriptor limit.
      - alert: RelayRefusingClients
        expr: increase(configsync_relay_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} has refused clients in the last 5 minutes.
          description: Add a relay, or raise --{{ $labels.flag }}.
      - alert: RelayReportsFailing
        expr: configsync_relay_reports_failing == 1 and configsync_relay_seconds_since_contact <= 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} is in sync but can't report its consumers, so 'status', 'wait' and rollouts miss them.
          description: Check its log. Its user needs write permission on the consumer records of each prefix.
      - alert: RelayCacheFailing
        expr: configsync_relay_cache_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Relay {{ $labels.instance }} can't read or write its saved replica, which it needs to restart during an outage.
          description: Check its log, the free space and permissions of --data-dir, and --cache-key-file.
