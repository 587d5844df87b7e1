#include "node/monitor/gauges.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "core/base/build_info.h"
#include "core/base/strings.h"
#include "node/base/json.h"
#include "node/monitor/holdings.h"
#include "store/kv/layout.h"
#include "store/kv/work_budget.h"

namespace quadraft::node {
namespace {

constexpr Duration kActiveWithin = seconds(1);  // A peer that was heard is active for so long.

class List {
 public:
  void Gauge(std::string_view name, std::string_view help, double value, std::string labels = {}) {
    out_.push_back({name, help, "gauge", std::move(labels), value});
  }
  void Counter(std::string_view name, std::string_view help, double value, std::string labels = {}) {
    out_.push_back({name, help, "counter", std::move(labels), value});
  }
  std::vector<node::Gauge> Take() { return std::move(out_); }

 private:
  std::vector<node::Gauge> out_;
};

std::string Label(std::string_view name, std::string_view value) { return StrCat("{", name, "=\"", value, "\"}"); }
std::string Label(std::string_view name, uint64_t value) { return Label(name, StrCat(value)); }
double Seconds(Duration duration) { return static_cast<double>(std::max<int64_t>(0, duration.count())) / 1e9; }
uint64_t Lag(const replica::GroupStatus& group, const replica::PeerStatus& peer) {
  return group.last.value() - std::min(group.last, peer.match).value();
}
uint64_t SlowestLag(const replica::GroupStatus& group) {
  uint64_t lag = 0;
  for (const replica::PeerStatus& peer : group.peers) lag = std::max(lag, Lag(group, peer));
  return lag;
}

void AddPlaces(const replica::GroupStatus& s, uint64_t apply_lag, List* out) {
  out->Gauge("quadraft_raft_has_leader", "1 when this node knows a leader.", s.leader != NodeId{});
  out->Gauge("quadraft_raft_is_leader", "1 when this node leads.", s.role == raft::Role::kLeader);
  out->Gauge("quadraft_raft_term", "Election term.", s.term.value());
  out->Gauge("quadraft_raft_commit_index", "Last entry known to be committed.", s.commit.value());
  out->Gauge("quadraft_raft_applied_index", "Last entry in this node's state.", s.applied.value());
  out->Gauge("quadraft_raft_last_index", "Last entry of this node's log.", s.last.value());
  out->Gauge("quadraft_raft_apply_lag_entries", "Entries that are committed and not applied here yet.", apply_lag);
  out->Gauge("quadraft_raft_retained_entries", "Entries held in memory.", s.retained_entries);
  out->Gauge("quadraft_raft_retained_bytes", "Bytes of entries held in memory.", s.retained_bytes);
  out->Gauge("quadraft_raft_voters", "Voting members, according to this node's log.", s.configuration.voters().size());
  out->Gauge("quadraft_raft_learners", "Members that do not vote.", s.configuration.state().learners.size());
  out->Gauge("quadraft_raft_repairing", "1 while this node fetches damaged log entries again and cannot vote.", s.repairing);
  out->Gauge("quadraft_raft_witness", "1 when this node is a witness: it keeps the log and no data.", s.witness);
  out->Gauge("quadraft_raft_removed", "1 when another node says that this one was removed.", s.removed);
}

void AddElections(const raft::Counters& raft, List* out) {
  out->Counter("quadraft_raft_campaigns_total", "Elections that this node began.", raft.campaigns);
  out->Counter("quadraft_raft_elections_won_total", "Elections that this node won.", raft.elections_won);
  out->Counter("quadraft_raft_leader_changes_total", "Leader changes seen by this node.", raft.leader_changes);
  out->Counter("quadraft_raft_step_downs_total", "Times this node stopped leading.", raft.step_downs);
  out->Counter("quadraft_raft_transfers_total", "Transfers of leadership begun here.", raft.transfers);
  out->Counter("quadraft_raft_membership_changes_total", "Changes of members proposed here.", raft.changes);
  out->Counter("quadraft_raft_appends_rejected_total", "Append requests rejected because they did not match this node's log.", raft.rejected_appends);
  out->Counter("quadraft_raft_messages_invalid_total", "Messages from peers that were dropped because they violate the Raft protocol.", raft.invalid_messages);
}

void AddVotes(const raft::Counters& raft, const replica::ReplicaHost& host, List* out) {
  const std::tuple<std::string_view, std::string_view, uint64_t> answers[] = {
      {"vote", "granted", raft.votes_granted},         {"vote", "refused", raft.votes_refused},         {"vote", "ignored", raft.votes_ignored},
      {"pre-vote", "granted", raft.pre_votes_granted}, {"pre-vote", "refused", raft.pre_votes_refused}, {"pre-vote", "ignored", raft.pre_votes_ignored}};
  for (const auto& [kind, outcome, count] : answers) {
    out->Counter("quadraft_raft_vote_requests_total", "Requests of other candidates, by this node's answer; it ignores them while it hears a leader.", count,
                 StrCat("{kind=\"", kind, "\",outcome=\"", outcome, "\"}"));
  }
  for (const auto& [outcome, count] : {std::pair("granted", raft.votes_won), std::pair("refused", raft.votes_lost)})
    out->Counter("quadraft_raft_votes_received_total", "Answers of other voters that reached this node during its campaigns.", count, Label("outcome", outcome));
  Duration timeout{0}, interval{0};
  for (const GroupId group : host.groups()) {
    if (host.raft(group).IsVoter()) timeout = std::max(timeout, host.raft(group).election_timeout());
    interval = std::max(interval, host.raft(group).heartbeat_interval());
  }
  out->Gauge("quadraft_raft_election_timeout_seconds", "The longest adaptive election timeout of the groups in which this node votes.", Seconds(timeout));
  out->Gauge("quadraft_raft_heartbeat_interval_seconds", "The longest adaptive heartbeat interval of the groups that this node leads; 0 if it leads none.", Seconds(interval));
}

void AddWork(const replica::GroupStatus& s, List* out) {
  const replica::GroupCounters& c = s.counters;
  out->Counter("quadraft_raft_proposals_total", "Proposals accepted.", c.proposals);
  out->Counter("quadraft_raft_proposals_applied_total", "Proposals answered after applying.", c.proposals_applied);
  out->Counter("quadraft_raft_proposals_refused_total", "Proposals refused; nothing was done.", c.proposals_refused);
  out->Counter("quadraft_raft_proposals_unknown_total", "Proposals whose outcome is unknown.", c.proposals_unknown);
  out->Gauge("quadraft_raft_proposals_pending", "Proposals under way.", s.pending_proposals);
  out->Counter("quadraft_raft_reads_total", "Read barriers asked for.", c.reads);
  out->Counter("quadraft_raft_reads_failed_total", "Read barriers that no quorum confirmed.", c.reads_failed);
  out->Gauge("quadraft_raft_reads_pending", "Read barriers under way.", s.pending_reads);
  out->Counter("quadraft_raft_appended_entries_total", "Entries written to the log.", c.appended_entries);
  out->Counter("quadraft_raft_appended_bytes_total", "Bytes of entries written to the log.", c.appended_bytes);
  out->Counter("quadraft_raft_applied_entries_total", "Entries applied to the state.", c.applied_entries);
  out->Counter("quadraft_raft_compactions_total", "Times that the log was compacted by dropping entries that are durably applied.", c.compactions);
}

void AddLeases(const replica::GroupStatus& s, const replica::HostCounters& host, List* out) {
  const raft::Counters& raft = s.counters.raft;
  out->Counter("quadraft_raft_stale_reads_total", "Bounded-staleness reads answered at once because the local data was fresh enough.", s.counters.stale_reads);
  out->Counter("quadraft_raft_lease_reads_total", "Reads that this node answered as the leader by lease.", raft.lease_reads);
  out->Counter("quadraft_raft_quorum_reads_total", "Reads that this node answered as the leader once a quorum had confirmed it.", raft.quorum_reads);
  out->Gauge("quadraft_raft_lease_valid", "1 when this node leads and its lease holds.", s.lease);
  out->Counter("quadraft_raft_commits_held_off_total", "Elections won in which the first commit waited for an earlier leader's lease.", raft.commits_held_off);
  out->Counter("quadraft_raft_leaders_moved_total", "Transfers of leadership begun for a better placed node.", host.leaders_moved);
}

void AddPeers(const std::vector<replica::GroupStatus>& groups, List* out) {
  // One group's peers here; with many groups the worst of each node is what counts.
  std::map<NodeId, std::pair<uint64_t, Duration>> worst;
  std::map<NodeId, LogIndex> match;
  for (const replica::GroupStatus& group : groups) {
    for (const replica::PeerStatus& peer : group.peers) {
      auto& [lag, silent] = worst.try_emplace(peer.node, 0, Duration(0)).first->second;
      lag = std::max(lag, Lag(group, peer));
      silent = std::max(silent, peer.silent_for);
      match[peer.node] = std::max(match[peer.node], peer.match);
    }
  }
  for (const auto& [node, index] : match)
    out->Gauge("quadraft_raft_peer_match_index", "Last entry that a follower is known to hold; leader only.", index.value(), Label("peer", node.value()));
  for (const auto& [node, peer] : worst)
    out->Gauge("quadraft_raft_peer_lag_entries", "Entries of the leader's log that a follower is not known to hold; leader only.", peer.first, Label("peer", node.value()));
  for (const auto& [node, peer] : worst)
    out->Gauge("quadraft_raft_peer_silent_seconds", "Time since the last message from a follower; leader only.", Seconds(peer.second), Label("peer", node.value()));
  for (const auto& [node, peer] : worst)
    out->Gauge("quadraft_raft_peer_active", "1 when a follower was heard within a second; leader only.", peer.second <= kActiveWithin, Label("peer", node.value()));
}

void AddRoundTrips(const std::vector<replica::GroupStatus>& groups, List* out) {
  std::map<NodeId, Duration> longest;
  for (const replica::GroupStatus& group : groups) {
    for (const replica::PeerStatus& peer : group.peers) {
      if (peer.round_trip > Duration(0)) longest[peer.node] = std::max(longest[peer.node], peer.round_trip);
    }
  }
  for (const auto& [node, time] : longest)
    out->Gauge("quadraft_raft_peer_round_trip_seconds", "Recent average time from a heartbeat to the follower's reply; leader only.", Seconds(time), Label("peer", node.value()));
}

// Names and meanings of process_* are those that Prometheus' client libraries have.
void AddMachine(const MachineStats& s, List* out) {
  out->Counter("process_cpu_seconds_total", "User and system time that the process took.", Seconds(s.cpu));
  out->Gauge("process_resident_memory_bytes", "Resident memory of the process.", s.resident_bytes);
  out->Gauge("process_virtual_memory_bytes", "Virtual memory of the process.", s.virtual_bytes);
  out->Gauge("process_open_fds", "File descriptors that the process has open.", s.descriptors_open);
  out->Gauge("process_max_fds", "The most file descriptors that the process may have open.", s.descriptors_max);
  out->Gauge("process_start_time_seconds", "When the process started, in Unix seconds.", static_cast<double>(s.process_started.unix_us) / 1e6);
  out->Gauge("quadraft_memory_limit_bytes", "Memory of the machine, or of the node's control group if that is less.", s.memory_limit_bytes);
  const auto each = [&](std::string_view name, std::string_view help, uint64_t MachineStats::Traffic::*bytes) {
    size_t shown = 0;
    for (const auto& [node, traffic] : s.peers) {
      if (shown++ < kPeersShownMax) out->Counter(name, help, traffic.*bytes, Label("peer", node.value()));
    }
  };
  each("quadraft_peer_sent_bytes_total", "Bytes sent to another node.", &MachineStats::Traffic::sent_bytes);
  each("quadraft_peer_received_bytes_total", "Bytes that came from another node.", &MachineStats::Traffic::received_bytes);
  for (const auto& [area, bytes] : s.disk)
    out->Counter("quadraft_disk_read_bytes_total", "Bytes read from the node's files, including those that the page cache had.", bytes.read, Label("area", area));
  for (const auto& [area, bytes] : s.disk)
    out->Counter("quadraft_disk_written_bytes_total", "Bytes written to the node's files.", bytes.written, Label("area", area));
  out->Counter("quadraft_tls_handshakes_total", "TLS handshakes with clients and other nodes.", s.tls_handshakes);
  out->Counter("quadraft_tls_handshakes_failed_total", "TLS handshakes that failed.", s.tls_handshakes_failed);
  out->Counter("quadraft_tls_handshakes_post_quantum_total", "TLS handshakes with other nodes that used a post-quantum group.", s.tls_handshakes_post_quantum);
  out->Counter("quadraft_tls_handshake_busy_seconds_total", "Time that the node's loop spent on TLS handshakes.", Seconds(s.tls_handshake_time));
}

void AddCaches(const store::StateStats& state, const store::KvStats& kv, List* out) {
  constexpr std::string_view kHits = "quadraft_cache_hits_total", kHitsHelp = "Blocks that were found in memory, by cache: parsed blocks of quads and of terms, and LevelDB's.";
  constexpr std::string_view kMisses = "quadraft_cache_misses_total", kMissesHelp = "Blocks that were not found in memory, by cache.";
  const std::pair<std::string_view, store::CacheCounts> caches[] = {{"quads", state.quad_blocks}, {"terms", state.term_blocks}, {"leveldb", kv.cache}};
  for (const auto& [name, counts] : caches) out->Counter(kHits, kHitsHelp, counts.hits, Label("cache", name));
  for (const auto& [name, counts] : caches) out->Counter(kMisses, kMissesHelp, counts.misses, Label("cache", name));
}

void AddHost(const replica::ReplicaHost& host, List* out) {
  const replica::HostCounters& c = host.counters();
  out->Gauge("quadraft_groups", "Raft groups of this node.", host.groups().size());
  out->Gauge("quadraft_groups_sleeping", "Raft groups that sleep because they are idle.", host.sleeping_groups());
  out->Counter("quadraft_groups_woken_total", "Sleeping groups woken on account of another node.", c.groups_woken);
  out->Counter("quadraft_peer_silences_total", "Times that the failure detector for sleeping groups considered another node dead.", c.nodes_silent);
  out->Counter("quadraft_peer_batches_received_total", "Batches of Raft messages from other nodes.", c.batches_received);
  out->Counter("quadraft_peer_batches_invalid_total", "Received batches of Raft messages that could not be decoded or had unknown parts.", c.batches_invalid);
  out->Counter("quadraft_peer_batches_other_version_total", "Batches of Raft messages from nodes with a different protocol version.", c.batches_of_other_version);
  out->Counter("quadraft_peer_messages_received_total", "Raft messages received from other nodes.", c.messages_received);
  out->Counter("quadraft_peer_messages_unknown_group_total", "Raft messages for a group that this node does not have.", c.messages_unknown_group);
}

void AddSnapshots(const replica::GroupStatus& s, const replica::HostCounters& host, const store::StateStats& state,
                  List* out) {
  out->Gauge("quadraft_raft_snapshots_sending", "Snapshot streams to others under way.", s.snapshots_sending);
  out->Gauge("quadraft_raft_snapshot_sent_bytes", "Bytes delivered of the snapshots that this node is sending.", s.snapshot_sent_bytes);
  out->Gauge("quadraft_raft_snapshots_ordered", "Snapshot streams that followers send for this leader.", s.snapshots_ordered);
  out->Gauge("quadraft_raft_snapshot_ordered_bytes", "Bytes delivered of the snapshots that followers are sending for this leader, as last reported.",
             s.snapshot_ordered_bytes);
  out->Gauge("quadraft_raft_snapshot_receiving", "1 while a snapshot is coming in.", s.snapshot_receiving);
  out->Gauge("quadraft_raft_snapshot_received_bytes", "Bytes staged of the snapshot that this node is receiving.", s.snapshot_received_bytes);
  out->Counter("quadraft_raft_snapshots_ordered_total", "Snapshots that this leader asked followers to send.", host.snapshots_ordered);
  out->Counter("quadraft_raft_snapshots_sent_total", "Snapshots streamed to the end.", host.snapshots_sent);
  out->Counter("quadraft_raft_snapshots_abandoned_total", "Snapshots whose stream was given up.", host.snapshots_abandoned);
  out->Counter("quadraft_raft_snapshots_installed_total", "Snapshots received and installed.", host.snapshots_installed);
  out->Counter("quadraft_snapshot_read_bytes_total", "Bytes of snapshots read out to be sent.", state.snapshot_bytes_read);
  out->Counter("quadraft_snapshot_staged_bytes_total", "Bytes of snapshots received, whether or not they were installed.", state.snapshot_bytes_staged);
}

void AddLog(const GaugeSources& s, List* out) {
  out->Counter("quadraft_log_syncs_total", "Syncs of the log.", s.replicas.counters().syncs);
  out->Gauge("quadraft_log_segment", "Number of the current segment.", s.log.current_segment);
  out->Gauge("quadraft_log_oldest_segment", "Number of the oldest segment kept.", s.log.oldest_segment);
  out->Gauge("quadraft_log_size_bytes", "Size of the log on disk.", s.log.bytes);
  out->Counter("quadraft_log_records_total", "Records written since the log was created.", s.log.last_sequence);
  out->Gauge("quadraft_log_unsynced_records", "Records written and not durable yet.", s.log.last_sequence - s.log.synced_sequence);
}

void AddStore(const GaugeSources& s, const store::StateStats& state, List* out) {
  const store::KvStats kv = s.kv.stats();
  out->Gauge("quadraft_store_quads", "Quads in the store.", s.shards.quad_count());
  if (const StatusOr<store::Layout> layout = store::ReadLayout(s.kv); layout.ok()) {
    out->Gauge("quadraft_store_layout", "1, with the layout of the store: bucketed until an upgrade has converted it, or dense.", uint64_t{1},
               Label("layout", *layout == store::Layout::kDense ? "dense" : "bucketed"));
  }
  out->Gauge("quadraft_store_recent_rows", "Rows in memory that the next flush writes to the store.", state.recent_rows);
  out->Gauge("quadraft_store_runs", "Runs of rows in the store.", state.stored_runs);
  out->Counter("quadraft_store_merged_rows_total", "Rows processed by merges of runs, in all permutations; a snapshot resets it to 0.", state.rows_merged);
  out->Gauge("quadraft_store_merge_backlog_rows", "Rows by which merges are behind the writes; they catch up or writes wait.", state.rows_owed);
  out->Counter("quadraft_store_folds_total", "Flushes of recent rows from memory to the store.", state.folds);
  for (size_t level = 0; level < kv.files.size(); ++level)
    out->Gauge("quadraft_kv_files", "Files of LevelDB, by level.", kv.files[level], Label("level", level));
  out->Gauge("quadraft_disk_free_bytes", "Free space on the data disk, not counting the reserve.", s.disk.free_bytes);
  out->Gauge("quadraft_disk_total_bytes", "Size of the data's disk.", s.disk.total_bytes);
  out->Gauge("quadraft_disk_reserve_bytes", "Space that this node reserves for use when the disk is full.", s.disk.reserve_bytes);
  out->Gauge("quadraft_disk_read_only", "1 while inserts are refused for lack of space.", s.disk_read_only);
  out->Gauge("quadraft_store_dead_bytes", "Disk space of deleted quads that has not been reclaimed yet.", state.dead_bytes);
  out->Counter("quadraft_store_forgotten_terms_total", "Terms that the dictionary has forgotten because no quad used them.", state.terms_forgotten);
  out->Gauge("quadraft_kv_size_bytes",
             "Approximate size of the tables of LevelDB and of large runs.", kv.size_bytes);
  out->Gauge("quadraft_kv_memory_bytes", "Approximate memory of LevelDB's write buffers and block cache.", kv.memory_bytes);
  AddCaches(state, kv, out);
  for (size_t kind = 0; kind < store::kWorkKindNames.size(); ++kind) {
    out->Counter("quadraft_background_work_seconds_total", "Time spent on background work, by kind.",
                 Seconds(s.kv.budget()->spent(static_cast<store::WorkKind>(kind))), Label("kind", store::kWorkKindNames[kind]));
  }
}

void AddShards(const Shards& shards, List* out) {
  
  const auto each = [&](std::string_view name, std::string_view help, auto value) {
    for (size_t i = 0, shown = 0; i < shards.size() && shown < kGroupsShownMax; ++i) {
      if (!shards[i].is_local()) continue;
      ++shown;
      out->Gauge(name, help, static_cast<double>(value(shards[i].state())), Label("shard", shards.part(i).id.value()));
    }
  };
  using State = store::GraphState;
  each("quadraft_shard_quads", "Quads in the shard.", [](const State& s) { return s.quad_count(); });
  each("quadraft_shard_transactions_open", "Updates over several shards that hold locks in this one.",
       [](const State& s) { return s.transactions().prepared_count(); });
  each("quadraft_shard_transactions_kept", "Updates over several shards whose outcome this shard still keeps.",
       [](const State& s) { return s.transactions().summary().count; });
}

void AddSessions(const Shards& shards, List* out) {
  const LocalHoldings local = HoldingsOf(shards);
  const txn::SessionCounters& c = local.session_counters;
  out->Gauge("quadraft_sessions_open", "Exactly-once sessions of clients.", local.sessions);
  out->Gauge("quadraft_session_outcomes", "Outcomes of updates that are kept for open sessions.", local.outcomes);
  out->Counter("quadraft_sessions_registered_total", "Sessions registered, as applied by this node.", c.registered);
  constexpr std::string_view kEnded = "quadraft_sessions_ended_total", kHelp = "Sessions that ended, as applied by this node.";
  out->Counter(kEnded, kHelp, c.closed, Label("reason", "closed"));
  out->Counter(kEnded, kHelp, c.evicted, Label("reason", "evicted"));
  out->Counter(kEnded, kHelp, c.expired, Label("reason", "expired"));
  out->Counter("quadraft_session_enrolments_total", "Enrolments and their renewals, as applied by this node.", c.enrolments);
  out->Counter("quadraft_session_deduplicated_total", "Entries that held a copy of an update that was done before.", c.deduplicated);
  out->Counter("quadraft_session_refused_total", "Entries refused because of an unknown session or an invalid sequence number.", c.refused);
}

void AddHttp(const GaugeSources& s, List* out) {
  out->Gauge("quadraft_queries_running", "Queries under way.", s.queries_running);
  out->Gauge("quadraft_queries_memory_bytes", "Memory that queries take for intermediate results.", s.query_memory_bytes);
  out->Gauge("quadraft_queries_spilled_bytes", "Disk space that queries use for data that does not fit in their memory.", s.spilled_bytes);
  out->Gauge("quadraft_fragments_running", "Fragments and reads of other nodes' queries that hold a worker or memory here.", s.fragments_running);
  out->Gauge("quadraft_fragment_cache_bytes", "Memory that the cached rows and estimates of fragments take.", s.fragment_cache.bytes);
  out->Counter("quadraft_fragment_cache_hits_total", "Times that a shard confirmed cached rows or estimates.", s.fragment_cache.hits);
  out->Counter("quadraft_fragment_cache_misses_total", "Times that a shard ran a fragment whose rows were not cached.", s.fragment_cache.misses);
  out->Counter("quadraft_fragment_cache_evictions_total", "Entries that left the cache of fragments to make room.", s.fragment_cache.evictions);
  out->Gauge("quadraft_updates_evaluating", "Updates with a WHERE part that are evaluated or wait for it; leader only.", s.updates_evaluating);
  out->Gauge("quadraft_rpc_calls_pending", "Requests to other nodes that wait for their answer.", s.rpc_calls_pending);
  out->Gauge("quadraft_peer_detours", "Nodes that this one reaches through a third, because the link to them is broken.", s.detours);
  out->Gauge("quadraft_http_connections_open", "Client connections.", s.http.connections_open);
  out->Counter("quadraft_http_connections_total", "Client connections accepted.", s.http.connections_accepted);
  out->Counter("quadraft_http_connections_displaced_total", "Idle client connections that were closed for a new one.", s.http.connections_displaced);
  out->Counter("quadraft_http_connections_refused_total", "Client connections refused because of the connection limit.", s.http.connections_refused);
  out->Counter("quadraft_http_requests_total", "Requests handed to this node.", s.http.requests);
  out->Counter("quadraft_http_received_bytes_total", "Bytes of clients' requests, without what TLS adds.", s.http.received_bytes);
  out->Counter("quadraft_http_sent_bytes_total", "Bytes of responses to clients, without what TLS adds.", s.http.sent_bytes);
  out->Counter("quadraft_http_rejected_total", "Requests that the HTTP server rejected before it had fully parsed them.", s.http.rejected);
  out->Counter("quadraft_http_clients_gone_total", "Clients that disconnected before their response was complete.", s.http.clients_gone);
  out->Gauge("quadraft_backups_running", "Backups and archives of the log that are being read from this node.", s.backups_running);
  out->Counter("quadraft_scrub_read_bytes_total", "Bytes that the scrub has read to check for disk corruption.", s.scrub.bytes_read);
  out->Counter("quadraft_scrub_rounds_total", "Complete passes of the scrub over the stored data.", s.scrub.rounds);
  out->Counter("quadraft_scrub_damages_total", "Times that the scrub found corrupted data.", s.scrub.damages);
  for (const auto& [certificate, end] : s.certificate_ends)
    out->Gauge("quadraft_certificate_ends_timestamp_seconds", "When a certificate in use expires, in Unix seconds; the earliest if its file has several.",
               static_cast<double>(end), Label("certificate", certificate));
  const BuildInfo& build = ThisBuild();
  out->Gauge("quadraft_build_info", "Always 1; the labels say which program this is.", 1,
             StrCat("{version=\"", build.version, "\",commit=\"", build.commit, "\",mode=\"", build.mode, "\"}"));
  out->Gauge("quadraft_start_time_seconds", "When this node started, in Unix seconds.", static_cast<double>(s.started.unix_us) / 1e6);
}

// Rows of one name stand together: a name at a time, over all groups.
void AddGroups(const std::vector<GroupId>& ids, const std::vector<replica::GroupStatus>& groups, List* out) {
  const size_t shown = std::min(groups.size(), kGroupsShownMax);
  const auto each = [&](std::string_view name, std::string_view help, auto value) {
    for (size_t i = 0; i < shown; ++i)
      out->Gauge(name, help, static_cast<double>(value(groups[i])), Label("group", ids[i].value()));
  };
  using Status = replica::GroupStatus;
  each("quadraft_group_has_leader", "1 when this node knows a leader of the group.", [](const Status& s) { return s.leader != NodeId{}; });
  each("quadraft_group_is_leader", "1 when this node leads the group.", [](const Status& s) { return s.role == raft::Role::kLeader; });
  each("quadraft_group_term", "Election term of the group.", [](const Status& s) { return s.term.value(); });
  each("quadraft_group_commit_index", "Last entry of the group known to be committed.", [](const Status& s) { return s.commit.value(); });
  each("quadraft_group_applied_index", "Last entry of the group in this node's state.", [](const Status& s) { return s.applied.value(); });
  each("quadraft_group_lag_entries", "Entries that the group's slowest follower is not known to hold; leader only.", SlowestLag);
  each("quadraft_group_retained_entries", "Entries of the group held in memory.", [](const Status& s) { return s.retained_entries; });
  each("quadraft_group_proposals_pending", "Proposals of the group under way.", [](const Status& s) { return s.pending_proposals; });
  each("quadraft_group_sleeping", "1 when the group sleeps.", [](const Status& s) { return s.quiesced; });
}

void AddCounters(const replica::GroupCounters& from, replica::GroupCounters* to) {
  using raft::Counters;
  using replica::GroupCounters;
  for (uint64_t GroupCounters::*const counter :
       {&GroupCounters::proposals, &GroupCounters::proposals_applied, &GroupCounters::proposals_refused, &GroupCounters::proposals_unknown,
        &GroupCounters::reads, &GroupCounters::reads_failed, &GroupCounters::stale_reads, &GroupCounters::appended_entries, &GroupCounters::appended_bytes,
        &GroupCounters::applied_entries, &GroupCounters::compactions}) {
    to->*counter += from.*counter;
  }
  for (uint64_t Counters::*const counter :
       {&Counters::campaigns, &Counters::elections_won, &Counters::leader_changes, &Counters::step_downs, &Counters::transfers,
        &Counters::changes, &Counters::rejected_appends, &Counters::invalid_messages, &Counters::quiesced,
        &Counters::lease_reads, &Counters::quorum_reads, &Counters::commits_held_off, &Counters::votes_granted,
        &Counters::votes_refused, &Counters::votes_ignored, &Counters::pre_votes_granted, &Counters::pre_votes_refused,
        &Counters::pre_votes_ignored, &Counters::votes_won, &Counters::votes_lost}) {
    to->raft.*counter += from.raft.*counter;
  }
}

std::vector<replica::GroupStatus> Statuses(const replica::ReplicaHost& host) {
  std::vector<replica::GroupStatus> groups;
  for (const GroupId group : host.groups()) groups.push_back(host.status(group));
  return groups;
}

// In an elastic cluster, a replica that comes or goes may know no leader or be removed, and the
// target of a move is far behind. Neither is a fault, so the sums over all groups leave that out.
void LeaveOutMoves(const Shards& shards, const std::vector<GroupId>& ids, std::vector<replica::GroupStatus>* groups) {
  std::set<GroupId> current;
  for (const Shards::Part& part : shards.all()) {
    if (part.shard->is_current()) current.insert(part.shard->group());
  }
  for (size_t i = 0; i < ids.size(); ++i) {
    if (shards.IsPermanent(ids[i])) continue;
    replica::GroupStatus& group = (*groups)[i];
    group.removed = false;
    if (!current.contains(ids[i])) group.leader = groups->front().leader;
    std::erase_if(group.peers, [&](const replica::PeerStatus& peer) { return !group.configuration.IsVoter(peer.node); });
  }
}

store::StateStats StatsOf(const Shards& shards) {
  store::StateStats sum;
  for (size_t i = 0; i < shards.size(); ++i) {
    if (!shards[i].is_local()) continue;
    const store::StateStats one = shards[i].state().stats();
    sum.recent_rows += one.recent_rows;
    sum.stored_runs += one.stored_runs;
    for (uint64_t store::StateStats::*const number :
         {&store::StateStats::folds, &store::StateStats::rows_merged, &store::StateStats::rows_owed,
          &store::StateStats::snapshot_bytes_read, &store::StateStats::snapshot_bytes_staged}) {
      sum.*number += one.*number;
    }
    sum.quad_blocks.hits += one.quad_blocks.hits;
    sum.quad_blocks.misses += one.quad_blocks.misses;
    sum.term_blocks = one.term_blocks;
    sum.terms_forgotten = one.terms_forgotten;
    sum.dead_bytes = std::max(sum.dead_bytes, one.dead_bytes);  // Both of the store that they share.
  }
  return sum;
}

}  // namespace

replica::GroupStatus Sum(const std::vector<replica::GroupStatus>& groups) {
  replica::GroupStatus sum = groups.at(0);
  for (size_t i = 1; i < groups.size(); ++i) {
    const replica::GroupStatus& s = groups[i];
    for (LogIndex replica::GroupStatus::*const index :
         {&replica::GroupStatus::commit, &replica::GroupStatus::applied, &replica::GroupStatus::last, &replica::GroupStatus::snapshot}) {
      sum.*index = std::max(sum.*index, s.*index);
    }
    sum.term = std::max(sum.term, s.term);
    if (s.role == raft::Role::kLeader) sum.role = s.role;
    if (s.leader == NodeId{}) sum.leader = NodeId{};  // One without a leader is what matters.
    sum.retained_entries += s.retained_entries;
    sum.retained_bytes += s.retained_bytes;
    sum.pending_proposals += s.pending_proposals;
    sum.pending_reads += s.pending_reads;
    sum.removed |= s.removed;
    sum.quiesced &= s.quiesced;
    sum.lease |= s.lease;
    sum.repairing |= s.repairing;
    sum.witness |= s.witness;
    sum.snapshots_sending += s.snapshots_sending;
    sum.snapshot_sent_bytes += s.snapshot_sent_bytes;
    sum.snapshots_ordered += s.snapshots_ordered;
    sum.snapshot_ordered_bytes += s.snapshot_ordered_bytes;
    sum.snapshot_receiving |= s.snapshot_receiving;
    sum.snapshot_received_bytes += s.snapshot_received_bytes;
    AddCounters(s.counters, &sum.counters);
  }
  return sum;
}

std::vector<Gauge> Gauges(const GaugeSources& s) {
  const std::vector<replica::GroupStatus> each_group = Statuses(s.replicas);
  std::vector<replica::GroupStatus> groups = each_group;
  LeaveOutMoves(s.shards, s.replicas.groups(), &groups);
  replica::GroupStatus sum = Sum(groups);
  // With several shards, the groups' own count has only renewals of Shard::kOpenAccessLease.
  if (s.shards.open_access_lease()) sum.counters.stale_reads = s.snapshots_reused;
  const store::StateStats state = StatsOf(s.shards);
  uint64_t apply_lag = 0;
  for (const replica::GroupStatus& group : groups)
    apply_lag += group.commit.value() - std::min(group.commit, group.applied).value();
  List out;
  AddPlaces(sum, apply_lag, &out);
  AddElections(sum.counters.raft, &out);
  AddVotes(sum.counters.raft, s.replicas, &out);
  out.Counter("quadraft_raft_fell_asleep_total", "Times that a group went to sleep.", sum.counters.raft.quiesced);
  out.Gauge("quadraft_raft_quiesced", "1 when all groups have nothing to do and sleep.", sum.quiesced);
  AddWork(sum, &out);
  AddLeases(sum, s.replicas.counters(), &out);
  AddPeers(groups, &out);
  AddRoundTrips(groups, &out);
  AddHost(s.replicas, &out);
  AddGroups(s.replicas.groups(), each_group, &out);
  AddSnapshots(sum, s.replicas.counters(), state, &out);
  AddLog(s, &out);
  AddStore(s, state, &out);
  AddShards(s.shards, &out);
  AddSessions(s.shards, &out);
  AddHttp(s, &out);
  if (s.machine) AddMachine(*s.machine, &out);
  return out.Take();
}

std::string GroupsJson(const replica::ReplicaHost& replicas) {
  std::string rows;
  size_t shown = 0;
  for (const GroupId id : replicas.groups()) {
    if (shown++ == kGroupsShownMax) break;
    const replica::GroupStatus status = replicas.status(id);
    JsonObject row;
    row.Add("group", id.value());
    row.Add("role", raft::RoleName(status.role));
    if (status.leader != NodeId{}) row.Add("leader", status.leader.value());
    row.Add("term", status.term.value());
    row.Add("commit_index", status.commit.value());
    row.Add("applied_index", status.applied.value());
    row.Add("last_index", status.last.value());
    row.Add("log_begins_after", status.snapshot.value());
    row.Add("entries_in_memory", uint64_t{status.retained_entries});
    row.Add("proposals_pending", uint64_t{status.pending_proposals});
    row.Add("leader_changes", status.counters.raft.leader_changes);
    row.AddRaw("sleeping", status.quiesced ? "true" : "false");
    std::string peers;
    for (const replica::PeerStatus& peer : status.peers) {
      JsonObject one;
      one.Add("node", peer.node.value());
      one.Add("match", peer.match.value());
      one.Add("lag", Lag(status, peer));
      one.AddRaw("takes_snapshot", peer.state == raft::ProgressState::kSnapshot ? "true" : "false");
      one.Add("silent_ms", static_cast<uint64_t>(std::max<int64_t>(0, peer.silent_for / milliseconds(1))));
      StrAppend(&peers, peers.empty() ? "" : ", ", one.Text());
    }
    if (!peers.empty()) row.AddRaw("peers", StrCat("[", peers, "]"));
    StrAppend(&rows, rows.empty() ? "" : ", ", row.Text());
  }
  return StrCat("[", rows, "]");
}

}  // namespace quadraft::node
