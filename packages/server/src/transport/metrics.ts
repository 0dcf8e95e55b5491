/** Per-peer network metrics, under etcd's names. */
import { formatId } from '../membership/ids.ts';
import type { MetricsSink, MetricsSource } from '../telemetry/metrics-source.ts';
import type { PeerNetwork } from './peer-network.ts';
import type { PeerTraffic, Transfers } from './traffic.ts';

/** @param network called at each scrape; returns null until the network is open */
export function peerMetrics(network: () => PeerNetwork | null): MetricsSource {
  return {
    collect(sink) {
      const peers = network();
      if (peers === null) return;
      sink.histogram('etcd_snap_db_save_total_duration_seconds', peers.snapshotSaves.total);
      sink.histogram('etcd_snap_db_fsync_duration_seconds', peers.snapshotSaves.sync);
      const Local = formatId(peers.memberId);
      sink.value('etcd_network_known_peers', 1, { Local, Remote: Local });
      for (const [id, traffic] of peers.traffic()) {
        const Remote = formatId(id);
        sink.value('etcd_network_known_peers', 1, { Local, Remote });
        sink.value('etcd_network_active_peers', Number(peers.connectedSince(id) !== null), { Local, Remote });
        sink.value('etcd_network_disconnected_peers_total', traffic.disconnects, { Local, Remote });
        collectTraffic(sink, Remote, traffic);
      }
    },
  };
}

function collectTraffic(sink: MetricsSink, id: string, traffic: PeerTraffic): void {
  const [to, from] = [{ To: id }, { From: id }];
  sink.value('etcd_network_peer_sent_bytes_total', traffic.sentBytes, to);
  sink.value('etcd_network_peer_sent_failures_total', traffic.sentFailures, to);
  sink.value('etcd_network_peer_received_bytes_total', traffic.receivedBytes, from);
  sink.value('etcd_network_peer_received_failures_total', traffic.receivedFailures, from);
  sink.histogram('etcd_network_peer_round_trip_time_seconds', traffic.roundTrips, to);
  collectTransfers(sink, 'etcd_network_snapshot_send', to, traffic.snapshotsSent);
  collectTransfers(sink, 'etcd_network_snapshot_receive', from, traffic.snapshotsReceived);
}

function collectTransfers(
  sink: MetricsSink,
  name: string,
  labels: Readonly<Record<string, string>>,
  { succeeded, failed, inFlight, seconds }: Transfers,
): void {
  sink.value(`${name}_success`, succeeded, labels);
  sink.value(`${name}_failures`, failed, labels);
  sink.value(`${name}_inflights_total`, inFlight, labels);
  sink.histogram(`${name}_total_duration_seconds`, seconds, labels);
}
