/**
 * Every metric served. Names, labels and types are etcd's, so that existing dashboards and alerts work; our
 * own start with `quorate_`.
 *
 * `docs/operations/monitoring.md` lists the etcd metrics that are left out. A constant zero in their place
 * would look like a healthy measurement, and an invented version of Go would mislead scanners.
 */

export interface MetricInfo {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly labels: readonly string[];
  readonly help: string;
}

const TABLE = `
etcd_cluster_version | gauge | cluster_version | 1 for the version that the members agreed on.
etcd_server_id | gauge | server_id | 1 for the id of this member, in hex.
etcd_server_version | gauge | server_version | 1 for the etcd version whose behaviour is served.
etcd_server_has_leader | gauge | - | 1 when a leader is known.
etcd_server_is_leader | gauge | - | 1 when this member leads.
etcd_server_is_learner | gauge | - | 1 when this member is a learner.
etcd_server_leader_changes_seen_total | counter | - | Leaders seen, since the start.
etcd_server_proposals_committed_total | gauge | - | Index of the last entry that is committed.
etcd_server_proposals_applied_total | gauge | - | Index of the last entry that is applied.
etcd_server_proposals_pending | gauge | - | Proposals that wait for their outcome.
etcd_server_proposals_failed_total | counter | - | Proposals that ended without an outcome.
etcd_server_quota_backend_bytes | gauge | - | Size of the database at which writes are refused.
etcd_server_health_success | counter | - | Calls of /health that found the member well.
etcd_server_health_failures | counter | - | Calls of /health that did not.
etcd_server_healthcheck | gauge | type,name | Last result of each check of /livez and /readyz.
etcd_server_healthchecks_total | counter | type,name,status | Runs of each check, by result.
etcd_server_client_requests_total | counter | type,client_api_version | Calls by kind and by the version the client says it speaks.
etcd_server_read_indexes_failed_total | counter | - | Reads that could not be confirmed; etcd counts whole rounds.
etcd_server_slow_read_indexes_total | counter | - | Reads whose confirmation took long.
etcd_server_heartbeat_send_failures_total | counter | - | Heartbeats that a leader sent late.
etcd_server_slow_apply_total | counter | - | Runs of entries that took longer to apply than --warning-apply-duration.
etcd_server_snapshot_apply_in_progress_total | gauge | - | 1 while a received snapshot is installed.
etcd_server_learner_promote_successes | counter | - | Learners promoted.
etcd_server_learner_promote_failures | counter | Reason | Learners not promoted, by reason.
etcd_debugging_server_alarms | gauge | server_id,alarm_type | 1 for each alarm that is raised.
etcd_disk_wal_fsync_duration_seconds | histogram | - | From handing a batch to the log until it is durable; unlike in etcd, with the write and the wait for an earlier sync.
etcd_disk_wal_write_bytes_total | gauge | - | Bytes written to the log.
etcd_disk_backend_commit_duration_seconds | histogram | - | From handing a transaction to the database until it is durable; unlike in etcd, no request waits for it.
etcd_disk_backend_snapshot_duration_seconds | histogram | - | Streaming a snapshot of the database.
etcd_disk_backend_defrag_duration_seconds | histogram | - | Defragmenting the database.
etcd_disk_defrag_inflight | gauge | - | 1 while the database is defragmented.
etcd_mvcc_db_total_size_in_bytes | gauge | - | Size of the database file.
etcd_mvcc_db_total_size_in_use_in_bytes | gauge | - | Part of it that holds data.
etcd_mvcc_put_total | counter | - | Keys written.
etcd_mvcc_delete_total | counter | - | Keys deleted; etcd counts requests.
etcd_mvcc_range_total | counter | - | Ranges that clients asked for, without nested ones.
etcd_mvcc_txn_total | counter | - | Transactions that clients asked for, without nested ones.
etcd_debugging_mvcc_current_revision | gauge | - | Current revision of the store.
etcd_debugging_mvcc_compact_revision | gauge | - | Revision up to which the store is compacted.
etcd_debugging_mvcc_events_total | counter | - | Events sent to watches.
etcd_debugging_mvcc_watch_stream_total | gauge | - | Open watch streams.
etcd_debugging_mvcc_watcher_total | gauge | - | Open watches.
etcd_debugging_mvcc_slow_watcher_total | gauge | - | Watches behind the current revision.
etcd_network_client_grpc_received_bytes_total | counter | - | Bytes received from gRPC clients; unlike in etcd, with those of HTTP/2.
etcd_network_client_grpc_sent_bytes_total | counter | - | Bytes sent to gRPC clients; unlike in etcd, with those of HTTP/2.
etcd_network_active_peers | gauge | Local,Remote | 1 for each member that is connected.
etcd_network_known_peers | gauge | Local,Remote | 1 for each member, this one included.
etcd_network_disconnected_peers_total | counter | Local,Remote | Lost connections to other members.
etcd_network_peer_received_bytes_total | counter | From | Bytes received from other members.
etcd_network_peer_sent_bytes_total | counter | To | Bytes sent to other members.
etcd_network_peer_received_failures_total | counter | From | Failed receptions from other members.
etcd_network_peer_sent_failures_total | counter | To | Failed sends to other members.
etcd_network_peer_round_trip_time_seconds | histogram | To | Smoothed round trips to other members.
etcd_network_snapshot_send_success | counter | To | Snapshots sent.
etcd_network_snapshot_send_failures | counter | To | Snapshots that could not be sent.
etcd_network_snapshot_send_inflights_total | gauge | To | Snapshots being sent.
etcd_network_snapshot_send_total_duration_seconds | histogram | To | Sending a snapshot.
etcd_network_snapshot_receive_success | counter | From | Snapshots received.
etcd_network_snapshot_receive_failures | counter | From | Snapshots that could not be received.
etcd_network_snapshot_receive_inflights_total | gauge | From | Snapshots being received.
etcd_network_snapshot_receive_total_duration_seconds | histogram | From | Receiving a snapshot.
etcd_snap_db_save_total_duration_seconds | histogram | - | Receiving and saving the leader's database.
etcd_snap_db_fsync_duration_seconds | histogram | - | Making that database durable, once all of it has arrived.
quorate_registry_checks | gauge | - | Health checks that this member runs.
quorate_registry_check_lag_seconds | histogram | - | How long after its time a health check began.
quorate_registry_pending_updates | gauge | - | Instances whose health, endpoint and DNS records wait to be updated.
quorate_backup_lag_seconds | gauge | - | Age of the oldest applied entry that is not in the backup yet.
quorate_backup_has_snapshot | gauge | - | 1 if the backup holds a snapshot that its current log continues.
quorate_backup_failures_total | counter | - | Steps of the backup that failed.
quorate_backup_last_loss_timestamp_seconds | gauge | - | When the member last found that the storage had lost or damaged its newest backup, or 0.
quorate_backup_size_bytes | gauge | - | Size of this member's stream in the backup.
quorate_grpc_refused_total | counter | reason | What clients were refused, by the limit that they met (docs/limits.md).
quorate_transport_thread_connections | gauge | thread | Open client connections of each connection thread.
quorate_transport_cached_gets_total | counter | - | Gets that connection threads answered from the key cache.
quorate_tls_expiry_timestamp_seconds | gauge | scope,kind | When the first certificate of a file in force expires, in seconds since 1970.
etcd_server_feature_enabled | gauge | name,stage | 1 for each feature gate that is on.
etcd_server_request_duration_seconds | histogram | type,success | Duration of clients' unary requests; a refused write is no success.
etcd_server_range_duration_seconds | histogram | success | Duration of ranges, without the wait for the leader.
etcd_server_apply_duration_seconds | histogram | version,op,success | Applying one operation (--metrics=extensive).
etcd_mvcc_hash_duration_seconds | histogram | - | Duration of Hash calls.
etcd_mvcc_hash_rev_duration_seconds | histogram | - | Duration of HashKV calls.
etcd_debugging_auth_revision | gauge | - | Revision of the users and roles.
etcd_debugging_lease_granted_total | counter | - | Leases granted.
etcd_debugging_lease_renewed_total | counter | - | Leases renewed by this member as leader.
etcd_debugging_lease_revoked_total | counter | - | Leases revoked or expired.
etcd_debugging_lease_ttl_total | histogram | - | TTL of granted leases, in seconds.
etcd_debugging_server_lease_expired_total | counter | - | Leases that expired while this member was leader.
etcd_debugging_mvcc_keys_total | gauge | - | Keys at the current revision.
etcd_debugging_mvcc_total_put_size_in_bytes | gauge | - | Bytes of the keys and values put since start-up.
etcd_debugging_mvcc_db_compaction_keys_total | counter | - | Old versions removed by compaction.
etcd_debugging_mvcc_db_compaction_last | gauge | - | Unix time at which the last compaction ended, or 0.
etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds | histogram | - | One slice of a compaction.
etcd_debugging_mvcc_db_compaction_total_duration_milliseconds | histogram | - | A whole compaction; one of revisions that are still in memory counts as two.
process_virtual_memory_max_bytes | gauge | - | Limit on the address space of this process.
process_network_receive_bytes_total | counter | - | Bytes received in the network namespace of this process.
process_network_transmit_bytes_total | counter | - | Bytes sent in the network namespace of this process.
promhttp_metric_handler_requests_in_flight | gauge | - | Scrapes in progress.
promhttp_metric_handler_requests_total | counter | code | Scrapes, by HTTP status.
quorate_node_version | gauge | node_version | 1 for the version of Node.
quorate_event_loop_busy_seconds_total | counter | - | Time that the main thread was not waiting for events.
quorate_heap_used_bytes | gauge | - | JavaScript heap in use on the main thread.
quorate_heap_limit_bytes | gauge | - | Heap size at which the process runs out of memory.
quorate_heap_space_bytes | gauge | space | Resident pages of each space of the main thread's heap.
quorate_external_memory_bytes | gauge | - | Buffers and large strings of the main thread, resident or not.
quorate_anonymous_memory_bytes | gauge | - | Resident memory without mapped files, which the kernel can reclaim.
quorate_memory_bytes | gauge | consumer | Data held by each queue and cache.
quorate_memory_budget_bytes | gauge | consumer | The size of each account of memory.
quorate_memory_waiters | gauge | consumer | Calls that wait for room in an account.
quorate_memory_refused_total | counter | consumer | Calls and watches that an account had no room for.
quorate_memory_limit_bytes | gauge | - | The limit that queues and caches are sized for, or 0.
quorate_audit_lines_lost_total | counter | - | Lines that are missing from the audit log.
quorate_slow_requests_total | counter | step | Calls slower than --warning-unary-request-duration, by longest step.
quorate_trace_spans_dropped_total | counter | reason | Spans that found their queue full, or whose export failed.
quorate_cluster_members | gauge | role | Voters and learners in the cluster.
quorate_clock_offset_seconds | gauge | - | How far this member's time of day is ahead of the cluster's clock.
quorate_peer_clock_offset_seconds | gauge | To | How far the clock of another member is ahead, at least.
quorate_disk_free_bytes | gauge | part | Space that is left on the disk of the log, and on that of the store.
quorate_disk_wait_seconds | gauge | part | How long the log, or a store whose memory is full, has waited for its disk.
quorate_cluster_feature_level | gauge | - | Feature level that the members have agreed on.
quorate_server_duplicate_last_seen_timestamp_seconds | gauge | - | When this member last met a copied or outdated folder of another, or 0.
quorate_server_feature_level | gauge | - | Feature level of this member's release.
quorate_raft_term | gauge | - | Current raft term.
quorate_leases | gauge | - | Leases that exist.
quorate_user_certificate_expiry_timestamp_seconds | gauge | user | When the last listed certificate of a user ends, if that is within 14 days before or after now.
quorate_tls_last_reload_successful | gauge | scope,kind | 0 while a TLS file is unusable and its previous contents are in force.
quorate_tls_refused_total | counter | scope,reason | TLS connections refused, or closed after a revocation.
grpc_server_started_total | counter | grpc_type,grpc_service,grpc_method | Calls begun; unlike in etcd, also those that are too large or malformed.
grpc_server_handled_total | counter | grpc_type,grpc_service,grpc_method,grpc_code | Calls ended, by status.
grpc_server_msg_received_total | counter | grpc_type,grpc_service,grpc_method | Messages received.
grpc_server_msg_sent_total | counter | grpc_type,grpc_service,grpc_method | Messages sent.
grpc_server_handling_seconds | histogram | grpc_type,grpc_service,grpc_method | Duration of calls.
os_fd_limit | gauge | - | File descriptors this process may have.
os_fd_used | gauge | - | File descriptors this process has.
process_cpu_seconds_total | counter | - | Processor time of this process.
process_max_fds | gauge | - | File descriptors this process may have.
process_open_fds | gauge | - | File descriptors this process has.
process_resident_memory_bytes | gauge | - | Memory of this process that is in RAM.
process_virtual_memory_bytes | gauge | - | Address space of this process.
process_start_time_seconds | gauge | - | When this process began, in seconds since 1970.
`;

export const METRICS: readonly MetricInfo[] = TABLE.trim()
  .split('\n')
  .map((line) => {
    const [name, type, labels, help] = line.split(' | ');
    return {
      name: name!,
      type: type as MetricInfo['type'],
      labels: labels === '-' ? [] : labels!.split(','),
      help: help!,
    };
  });
