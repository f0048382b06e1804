// SPDX-License-Identifier: Apache-2.0

// This file is the table of all metrics. docs/reference/metrics.md lists the same, which a test keeps true.

package monitor

// family is a metric. One whose name ends in _total is a counter, any other a gauge.
type family struct {
	name string
	// labels are parted by spaces. All metrics also have site, where the site has a name.
	labels string
	help   string
}

func families() []family {
	const (
		component = "topology component"
		border    = "topology peer"
	)
	return []family{
		{"gust_build_info", "daemon version", "1 for each daemon of the process."},
		{"gust_check_ok", "daemon check", "1 while a check of /health/ready passes, else 0."},
		{"gust_disk_available_bytes", "folder", "Room on the file system of a folder: local, logs, zookeeper or state_memory."},
		{"gust_disk_size_bytes", "folder", "Size of that file system."},
		{"gust_metrics_dropped_series", "", "Series that this answer leaves out because a metric has too many."},
		{"gust_metrics_read_errors", "", "Readings of the cluster state that failed for this answer, which lacks their series."},
		{"gust_http_requests_total", "daemon", "Requests to the UI or the logviewer."},
		{"gust_http_connections", "daemon", "Open connections of the UI or the logviewer."},

		{"gust_zookeeper_znodes", "", "Nodes in the cluster state."},
		{"gust_zookeeper_sessions", "", "Live sessions."},
		{"gust_zookeeper_connections", "", "Open connections."},
		{"gust_zookeeper_transactions_total", "", "Number of the last change (zxid)."},

		{"gust_nimbus_leader", "", "1 while this Nimbus leads and has read the cluster state. Only then it has the metrics of site, topologies and components."},
		{"gust_cluster_supervisors", "", "Registered supervisors."},
		{"gust_cluster_blacklisted_supervisors", "", "Supervisors that the scheduler keeps out."},
		{"gust_cluster_slots", "", "Slots of all supervisors."},
		{"gust_cluster_used_slots", "", "Slots that have an assignment."},
		{"gust_cluster_topologies", "", "Topologies, also those beyond the bound on series."},
		{"gust_topology_info", "topology id status", "1 for each topology; status is ACTIVE, INACTIVE, REBALANCING or KILLED."},
		{"gust_topology_start_time_seconds", "topology", "When it was submitted, since 1970."},
		{"gust_topology_workers", "topology", "Slots that it has in this site."},
		{"gust_topology_executors", "topology", "Executors that should run in this site."},
		{"gust_topology_unplaced_executors", "topology", "Executors without a slot."},
		{"gust_topology_silent_executors", "topology", "Executors with a slot whose worker has written no statistics yet, or none for two minutes by its clock."},
		{"gust_topology_stragglers", "topology", "Executors that hold their component up."},
		{"gust_topology_bolt_copies", "topology", "Copies of busy tasks that get tuples."},
		{"gust_component_executors", component, "Executors with a slot."},
		{"gust_component_emitted_tuples_total", component, "Tuples emitted, without those on the system's streams."},
		{"gust_component_transferred_tuples_total", component, "Tuples sent on to tasks."},
		{"gust_spout_acked_tuples_total", component, "Tuple trees that were completed."},
		{"gust_spout_failed_tuples_total", component, "Tuple trees that failed or timed out."},
		{"gust_spout_complete_seconds_total", component, "Time from emit to ack, of all acked. Divide by those for the complete latency."},
		{"gust_bolt_executed_tuples_total", component, "Tuples executed."},
		{"gust_bolt_acked_tuples_total", component, "Tuples that the bolt acked."},
		{"gust_bolt_failed_tuples_total", component, "Tuples that the bolt failed."},
		{"gust_bolt_execute_seconds_total", component, "Time in execute. Divide by the executed for the execute latency."},
		{"gust_bolt_process_seconds_total", component, "Time from execute to ack. Divide by the executed for the process latency."},
		{"gust_bolt_capacity_ratio", component, "Part of the last ten minutes that the busiest executor spent in execute: Storm's capacity. For a shell bolt on a Go worker, the current busy share of its child."},
		{"gust_state_wanted_copies", component, "Copies that each shard of a keyed state should have beside its owner."},
		{"gust_state_incomplete_tasks", component, "Tasks whose keyed state has a shard with fewer copies than wanted."},
		{"gust_state_waiting_tasks", component, "Tasks that wait for a lost supervisor, since nobody else has all of their state."},

		{"gust_supervisor_slots", "state", "Slots by Storm's name of their state, such as RUNNING or EMPTY."},
		{"gust_supervisor_worker_launches_total", "", "Workers that were to start."},
		{"gust_supervisor_worker_relaunches_total", "", "Times that a worker died, hung, did not come up or was restarted on request."},
		{"gust_state_tasks", component, "Keyed states that this machine owns."},
		{"gust_state_entries", component, "Keys in them."},
		{"gust_state_bytes", component, "Memory of their tables."},
		{"gust_state_commit_sequence", component, "Sum of the numbers of their last commits. It stands still while nothing is committed."},
		{"gust_state_damaged_tasks", component, "States that refuse to work until they are repaired or have room."},

		{"gust_peer_up", "peer", "1 while another site answers heartbeats, else 0."},
		{"gust_peer_round_trip_seconds", "peer", "Time of the last heartbeat, behind whatever the link carried."},
		{"gust_peer_sent_bytes_total", "peer", "Bytes to that site, after compression."},
		{"gust_peer_received_bytes_total", "peer", "Bytes from it."},
		{"gust_border_sent_tuples_total", border, "Tuples that went into the buffer for that site."},
		{"gust_border_sent_bytes_total", border, "Their size."},
		{"gust_border_received_tuples_total", border, "Tuples that came from that site."},
		{"gust_border_repeated_tuples_total", border, "Times that one of those failed or got no answer, and was given again."},
		{"gust_border_abandoned_tuples_total", border, "Tuples that were given up after gust.topology.border.failures."},
		{"gust_border_dropped_tuples_total", border, "Tuples that found no room in the buffer, and were not acked."},
		{"gust_border_shed_tuples_total", border + " stream", "Tuples that were acked and given up, as gust.shed allows; stream is component/stream."},
		{"gust_border_waiting_bytes", border, "Lag: bytes in the buffer that the other site has not processed."},
		{"gust_border_blocked", border, "1 while a full buffer holds workers back, else 0."},
	}
}
