#include "node/placement/reporter.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/env/executor.h"
#include "node/placement/retired_nodes.h"

namespace quadraft::node {
namespace {

// Rates are averaged over about so many seconds.
constexpr double kRateWindowSeconds = 10;
// A replica that has been measured for a shorter time counts as measured for this long.
constexpr double kRateSecondsMin = 0.5;
// A report divides the accesses of a replica into one part for each access a second, up to this.
constexpr double kAccessPartsMax = 32;
// A report names at most this many pairs of shards that queries have joined.
constexpr size_t kJoinsMax = 32;
// A failed report is repeated after a delay that doubles up to this.
constexpr Duration kReportRetryDelayMax = milliseconds(160);
// An emptied node reports this often, since only the answer tells it that it has been removed.
constexpr Duration kLeavingInterval = milliseconds(50);
// A node that no leader has answered for so many intervals asks another node whether it has left.
constexpr int kDoubtIntervals = 2;
// A node forgets the summary when no leader has answered for so many report intervals.
constexpr int kSummaryKeptIntervals = 10;
// A new leader may first wait for the reports of dead nodes, so it gets more time for its totals.
constexpr int kUnplannedIntervalsMax = 15;

std::vector<ShardId> ShardIdsOf(const google::protobuf::RepeatedField<uint64_t>& ids) {
  std::vector<ShardId> shards;
  shards.reserve(ids.size());
  for (const uint64_t id : ids) shards.emplace_back(id);
  return shards;
}

}  // namespace

uint64_t SlowestMemberLag(const replica::GroupStatus& status) {
  uint64_t lag = 0;
  for (const replica::PeerStatus& peer : status.peers)
    lag = std::max(lag, status.last.value() - std::min(status.last, peer.match).value());
  return lag;
}

PlacementReporter::PlacementReporter(PlacementContext& context, PlacementReports& reports,
                                     const proto::PlacementTotals& totals)
    : context_(context),
      reports_(reports),
      totals_(totals),
      wake_(context.env),
      refreshed_(context.env) {
  context.rpc.Handle(RpcMethod::kPlacementReport,
                     [this](NodeId from, std::string_view request, RpcEndpoint::Reply reply) {
                       reply(Receive(from, request));
                     });
}

void PlacementReporter::Increase::Update(uint64_t now, double decay) {
  recent = (recent + static_cast<double>(now - std::min(now, count))) * decay;
  count = now;
}

void PlacementReporter::DescribeReplica(const Shard& shard, proto::ReplicaReport* out) {
  const GroupId group = shard.group();
  const replica::GroupStatus status = context_.replicas.status(group);
  out->set_group(group.value());
  out->set_term(status.term.value());
  out->set_leads(status.role == raft::Role::kLeader);
  *out->mutable_members() = CommittedMembers(context_.replicas.raft(group));
  out->set_quads(shard.state().quad_count());
  out->set_bytes(shard.state().stored_bytes());
  out->set_term_weight(shard.state().term_weight());
  out->set_term_bytes(shard.state().term_bytes());
  EncodeReplicaHealth(group, status, out->mutable_health());
  out->set_lag(SlowestMemberLag(status));
  out->set_open_transactions(shard.state().transactions().prepared_count());
  for (const replica::SnapshotStatus& snapshot : status.snapshots) {
    if (snapshot.receiving) {
      out->set_snapshot_bytes(snapshot.bytes);
      continue;
    }
    proto::ReplicaReport::Sending* const sending = out->add_sending();
    sending->set_to(snapshot.peer.value());
    sending->set_share(snapshot.share);
  }
}

void PlacementReporter::DescribeLoad(Shard& shard, proto::ReplicaReport* out) {
  const MonotonicTime now = context_.Now();
  const Rates first{now, {.count = shard.reads()}, {.count = shard.writes()}};
  const auto [entry, is_new] = rates_.try_emplace(shard.group(), first);
  Rates& rates = entry->second;
  const double elapsed_s =
      std::chrono::duration<double>(now - std::exchange(rates.at, now)).count();
  // What was counted before the first report belongs to an unknown time.
  const double decay = is_new ? 0 : kRateWindowSeconds / (kRateWindowSeconds + elapsed_s);
  rates.recent_s = (rates.recent_s + elapsed_s) * decay;
  rates.reads.Update(shard.reads(), decay);
  rates.writes.Update(shard.writes(), decay);
  BucketLoad& accesses = shard.bucket_load();
  accesses.Decay(decay);

  const double measured_s = std::max(rates.recent_s, kRateSecondsMin);
  out->set_reads(shard.reads());
  out->set_writes(shard.writes());
  out->set_reads_per_second(rates.reads.recent / measured_s);
  out->set_writes_per_second(rates.writes.recent / measured_s);
  const double parts = std::min(accesses.total() / measured_s, kAccessPartsMax);
  for (const BucketLoad::Span& span : accesses.Summarize(static_cast<size_t>(parts)))
    EncodeBucketRate({span.buckets, span.count / measured_s}, out->add_accesses());
}

void PlacementReporter::DescribeJoins(proto::PlacementReport* report) {
  const MonotonicTime now = context_.Now();
  const double elapsed_s =
      std::chrono::duration<double>(now - std::exchange(join_rates_.at, now)).count();
  const double decay = kRateWindowSeconds / (kRateWindowSeconds + elapsed_s);
  join_rates_.recent_s = (join_rates_.recent_s + elapsed_s) * decay;
  context_.shards.joins().Decay(decay);
  for (const JoinCounts::Pair& pair : context_.shards.joins().Highest(kJoinsMax)) {
    proto::JoinRate* const rate = report->add_joins();
    rate->set_lower(pair.lower.value());
    rate->set_upper(pair.upper.value());
    rate->set_per_second(
        static_cast<float>(pair.count / std::max(join_rates_.recent_s, kRateSecondsMin)));
  }
}

proto::PlacementReport PlacementReporter::Describe() {
  proto::PlacementReport report;
  const placement::Locality& locality = context_.options.locality;
  report.set_zone(locality.zone);
  report.set_rack(locality.rack);
  report.set_weight(locality.weight);
  report.set_region(locality.region);
  report.set_processor_share(static_cast<float>(context_.processor_share.value_or(0)));
  if (!context_.shards.elastic()) report.set_partitioner(context_.options.PartitionerFingerprint());
  report.set_priority(context_.replicas.priority());
  report.set_draining(context_.draining.on());
  const DiskSpace& space = context_.disk_guard.space();
  report.set_disk_exhausted(IsExhausted(space));
  report.set_disk_total_bytes(space.total_bytes);
  report.set_disk_free_bytes(context_.disk_guard.usable_bytes());
  if (!context_.shards.elastic()) return report;
  if (node_report_ && context_.shards.has_many_nodes()) report.set_node_report(node_report_());
  DescribeJoins(&report);
  std::map<GroupId, uint64_t> incoming;
  for (const placement::ShardRow& row : context_.shards.directory().shards) {
    if (row.move && row.move->to == context_.self) incoming[row.group] = row.move->id;
  }
  std::erase_if(rates_,
                [&](const auto& entry) { return !context_.replicas.HasGroup(entry.first); });
  // The sources of a cut are among these until the node has deleted them.
  for (const GroupId group : context_.replicas.groups()) {
    Shard* const shard = group == kSystemGroup ? nullptr : context_.shards.OfGroup(group);
    if (shard == nullptr || !shard->is_local()) continue;
    proto::ReplicaReport* const replica = report.add_replicas();
    DescribeReplica(*shard, replica);
    DescribeLoad(*shard, replica);
    if (const auto move = incoming.find(group); move != incoming.end())
      replica->set_move(move->second);
  }
  return report;
}

std::set<uint64_t> PlacementReporter::IncomingMoves(bool created) const {
  std::set<uint64_t> moves;
  const std::vector<placement::ShardRow>& rows = context_.shards.directory().shards;
  for (size_t i = 0; i < rows.size(); ++i) {
    const std::optional<placement::Move>& move = rows[i].move;
    if (move && move->to == context_.self && context_.shards[i].is_local() == created)
      moves.insert(move->id);
  }
  return moves;
}

Task<void> PlacementReporter::Run() {
  // The caller may be applying an entry.
  co_await Sleep(context_.env.executor(), Duration(0));
  const Duration interval = context_.options.report_interval;
  MonotonicTime due = context_.Now(), answered = due, doubted = due;
  Duration retry_delay = PlacementContext::kRetryDelay;
  std::set<uint64_t> announced;
  bool was_elastic = context_.shards.elastic();
  while (true) {
    const uint64_t seen = wake_.count();
    const bool elastic = context_.shards.elastic();
    std::set<uint64_t> created = IncomingMoves(true);
    if (context_.Now() >= due || created != announced || elastic != was_elastic) {
      announced = std::move(created);
      if (!std::exchange(was_elastic, elastic) && elastic) WarnOfOtherReplicas();
      const Status sent = co_await Send();
      if (sent.ok()) answered = context_.Now();
      if (context_.Now() > answered + kSummaryKeptIntervals * interval) ForgetSummary();
      if (context_.Now() > std::max(answered, doubted) + kDoubtIntervals * interval &&
          !context_.shards.has_left()) {
        doubted = context_.Now();
        context_.tasks.Spawn(AskWhetherMember());
      }
      const bool retries = !sent.ok() && !context_.shards.has_left();
      due = context_.Now() + (retries ? std::min(interval, retry_delay) : NextInterval());
      retry_delay = sent.ok() ? PlacementContext::kRetryDelay
                              : std::min(2 * retry_delay, kReportRetryDelayMax);
      continue;
    }
    due = std::min(due, context_.Now() + NextInterval());
    MonotonicTime until = due;
    if (!elastic || !IncomingMoves(false).empty())
      until = std::min(until, context_.Now() + PlacementContext::kRetryDelay);
    co_await wake_.After(seen, until);
  }
}

Task<Status> PlacementReporter::Send() {
  const std::optional<NodeId> leader = context_.replicas.leader(kSystemGroup);
  if (!leader) co_return Unavailable("no leader is known");
  std::string request = Describe().SerializeAsString();
  StatusOr<std::string> answer;
  if (*leader == context_.self) {
    answer = Receive(context_.self, request);
  } else {
    // A dead leader must not hold up the report to its successor for long.
    const Duration timeout = 2 * context_.options.report_interval;
    answer =
        co_await context_.Call(*leader, RpcMethod::kPlacementReport, std::move(request), timeout);
  }
  if (answer.ok() || absl::IsFailedPrecondition(answer.status())) NoteMembership(answer.ok());
  QR_CO_RETURN_IF_ERROR(answer.status());
  QR_CO_ASSIGN_OR_RETURN(const auto totals, ParsePlacementMessage<proto::PlacementTotals>(*answer));
  if (totals.nodes_wanted() == 0) {
    // A new leader has not planned yet, so the last summary is the better one. A leader that cannot
    // commit never plans, and the cluster must not look well for that reason.
    if (context_.Now() > summarized_ + kUnplannedIntervalsMax * context_.options.report_interval)
      ForgetSummary();
    co_return OkStatus();
  }
  summarized_ = context_.Now();
  summary_ = {.nodes_wanted = totals.nodes_wanted(),
              .moves_running = totals.moves_running(),
              .moves_waiting = totals.moves_waiting(),
              .under_replicated_shards = totals.under_replicated_shards(),
              .shards_without_majority = totals.shards_without_majority(),
              .dead_nodes = totals.dead_nodes(),
              .shards = totals.shards(),
              .cuts_running = totals.cuts_running(),
              .data_bytes = totals.data_bytes(),
              .capacity_bytes = totals.capacity_bytes(),
              .busy_nodes = totals.busy_nodes()};
  for (const proto::BucketRate& hot : totals.hot_buckets())
    summary_.hot_buckets[hot.begin()] = hot.per_second();
  if (totals.grows()) summary_.seconds_until_full = totals.seconds_until_full();
  summary_.health = {.lost = ShardIdsOf(totals.stopped_shards()),
                     .stalled = ShardIdsOf(totals.stalled_shards()),
                     .under_replicated = ShardIdsOf(totals.first_under_replicated_shards()),
                     .under_replicated_count = totals.under_replicated_shards()};
  context_.shards.SetWithoutMajority({summary_.health.lost.begin(), summary_.health.lost.end()});
  co_return OkStatus();
}

void PlacementReporter::ForgetSummary() {
  summary_ = {};
  context_.shards.SetWithoutMajority({});
}

// A node that was removed while it was down, or whose last leader has gone, hears from no leader.
Task<void> PlacementReporter::AskWhetherMember() {
  std::vector<NodeId> others = context_.system().configuration().Members().nodes();
  std::erase(others, context_.self);
  if (others.empty()) co_return;
  const NodeId node = others[doubts_++ % others.size()];
  const StatusOr<std::string> answer =
      co_await context_.Call(node, RpcMethod::kPlacementReport, Describe().SerializeAsString());
  if (absl::IsFailedPrecondition(answer.status())) NoteMembership(false);
}

void PlacementReporter::NoteMembership(bool member) {
  if (!member && !context_.shards.has_left())
    context_.Log("this node has left the cluster and refuses clients; it can be stopped");
  context_.shards.SetLeft(!member);
}

Duration PlacementReporter::NextInterval() const {
  const placement::Directory& directory = context_.shards.directory();
  const bool leaves = directory.IsEmptied(context_.self) && !context_.shards.has_left();
  return std::min(context_.options.report_interval, leaves ? kLeavingInterval : Duration::max());
}

void PlacementReporter::WarnOfOtherReplicas() const {
  const uint32_t asked = context_.options.replicas, has = reports_.policy().replicas;
  if (context_.founding_shards == 0 || asked == 0 || asked == has) return;
  context_.env.Log(
      LogLevel::kWarning,
      StrCat("this node was started with --replicas ", asked, ", but the cluster keeps ", has,
             " copies of each shard, as its first leader's flag said: `quadraft "
             "config set replicas` changes that"));
}

StatusOr<std::string> PlacementReporter::Receive(NodeId from, std::string_view request) {
  // A follower may only be behind, so it needs the record to say that the sender has left.
  if (!context_.system().configuration().IsMember(from) &&
      (context_.leads() || IsRetired(context_.records(), from))) {
    return NotMemberError(from);
  }
  if (!context_.leads()) return Unavailable("node ", context_.self, " does not lead");
  QR_ASSIGN_OR_RETURN(auto report, ParsePlacementMessage<proto::PlacementReport>(request));
  reports_.Put(from, std::move(report));
  return totals_.SerializeAsString();
}

Task<void> PlacementReporter::Refresh() {
  // A round that is running may have asked a node before the caller's last write.
  const uint64_t wanted = refreshed_.count() + (awaited_reports_.pending() > 0 ? 2 : 1);
  while (refreshed_.count() < wanted) {
    const uint64_t seen = refreshed_.count();
    if (awaited_reports_.pending() == 0) BeginRefresh();
    co_await refreshed_.After(seen, context_.Now() + kRefreshTimeout);
  }
}

void PlacementReporter::BeginRefresh() {
  std::vector<NodeId> asked = {context_.self};
  for (const NodeId node : context_.system().configuration().Members()) {
    if (node != context_.self && !reports_.IsOverdue(node)) asked.push_back(node);
  }
  awaited_reports_.Add(asked.size());
  for (const NodeId node : asked) context_.tasks.Spawn(FetchReport(node));
}

Task<void> PlacementReporter::FetchReport(NodeId node) {
  StatusOr<proto::PlacementReport> report;
  if (node == context_.self) {
    report = Describe();
  } else {
    report = co_await context_.AskForReport(node, kRefreshTimeout);
  }
  if (report.ok() && context_.leads()) reports_.Put(node, *std::move(report));
  if (awaited_reports_.Finish()) refreshed_.Notify();
}

}  // namespace quadraft::node
