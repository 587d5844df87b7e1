#include "node/operations/node_signs.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/diagnosis/baseline.h"
#include "core/env/executor.h"
#include "node/base/detours.h"
#include "node/cluster/leader_job.h"

namespace quadraft::node {
namespace {

constexpr double kSignSampleSeconds = static_cast<double>(kSampleInterval / seconds(1));
constexpr double kNoSign = std::numeric_limits<double>::quiet_NaN();

constexpr std::string_view kSyncTimes = "quadraft_log_sync_duration_seconds",
                           kLoopDelays = "quadraft_loop_delay_seconds",
                           kQueryTimes = "quadraft_query_duration_seconds",
                           kUpdateTimes = "quadraft_update_duration_seconds";

// The samples of some metrics without labels. All have the same number of values.
class SignSamples {
 public:
  explicit SignSamples(const HistoryRange& range) {
    for (HistoryRange::Series& series : range.Samples()) {
      size_ = series.values.size();
      values_[series.name] = std::move(series.values);
    }
  }
  size_t size() const { return size_; }

  std::vector<double> Levels(std::string_view name) const {
    const auto found = values_.find(name);
    return found != values_.end() ? found->second : std::vector<double>(size_, kNoSign);
  }
  // Returns the rate of a counter plus `factor` times that of another.
  std::vector<double> Rates(std::string_view name, std::string_view other = {},
                            double factor = 1) const {
    std::vector<double> levels = Levels(name), rates(size_, kNoSign);
    const std::vector<double> more = other.empty() ? std::vector<double>(size_) : Levels(other);
    for (size_t i = 0; i < size_; ++i) levels[i] += factor * more[i];
    for (size_t i = 1; i < size_; ++i) rates[i] = (levels[i] - levels[i - 1]) / kSignSampleSeconds;
    return rates;
  }
  std::vector<double> Means(std::string_view histogram) const {
    std::vector<double> means = Rates(StrCat(histogram, "_sum"));
    const std::vector<double> counts = Rates(StrCat(histogram, "_count"));
    for (size_t i = 0; i < size_; ++i) means[i] = counts[i] > 0 ? means[i] / counts[i] : kNoSign;
    return means;
  }

 private:
  std::map<std::string, std::vector<double>, std::less<>> values_;
  size_t size_ = 0;
};

// This has every metric that AddLearnedSigns reads.
std::set<std::string, std::less<>> MetricsOfSigns() {
  std::set<std::string, std::less<>> names = {
      "quadraft_queries_total",         "quadraft_updates_total",
      "quadraft_query_errors_total",    "quadraft_update_errors_total",
      "quadraft_raft_step_downs_total", "quadraft_raft_transfers_total",
      "process_resident_memory_bytes",  "quadraft_raft_appended_bytes_total"};
  for (const std::string_view histogram : {kSyncTimes, kLoopDelays, kQueryTimes, kUpdateTimes})
    names.insert({StrCat(histogram, "_sum"), StrCat(histogram, "_count")});
  return names;
}

void AddLearnedSigns(const HistoryRange& range, proto::NodeSigns* signs) {
  using proto::NodeSigns;
  const SignSamples samples(range);
  const auto add = [signs](proto::Sign* (NodeSigns::*field)(), const std::vector<double>& values) {
    if (const std::optional<proto::Sign> sign = diagnosis::SignOf(values))
      *(signs->*field)() = *sign;
  };
  add(&NodeSigns::mutable_sync_time, samples.Means(kSyncTimes));
  add(&NodeSigns::mutable_loop_delay, samples.Means(kLoopDelays));
  add(&NodeSigns::mutable_query_time, samples.Means(kQueryTimes));
  add(&NodeSigns::mutable_update_time, samples.Means(kUpdateTimes));
  add(&NodeSigns::mutable_requests,
      samples.Rates("quadraft_queries_total", "quadraft_updates_total"));
  add(&NodeSigns::mutable_errors,
      samples.Rates("quadraft_query_errors_total", "quadraft_update_errors_total"));
  add(&NodeSigns::mutable_logged_bytes, samples.Rates("quadraft_raft_appended_bytes_total"));
  add(&NodeSigns::mutable_elections,
      samples.Rates("quadraft_raft_step_downs_total", "quadraft_raft_transfers_total", -1));
  add(&NodeSigns::mutable_memory_bytes, samples.Levels("process_resident_memory_bytes"));
  const auto known = std::ranges::count_if(samples.Levels("quadraft_queries_total"),
                                           [](double value) { return !std::isnan(value); });
  signs->set_learned_s(known * (kSampleInterval / seconds(1)));
}

std::vector<NodeId> PeersToCall(const raft::NodeSet& members, NodeId self) {
  std::vector<NodeId> peers = members.nodes();
  std::erase(peers, self);
  std::ranges::rotate(peers, std::ranges::upper_bound(peers, self));
  peers.resize(std::min(peers.size(), NodeSigns::kPeersCalledMax));
  return peers;
}

}  // namespace

NodeSigns::NodeSigns(const OperationsContext& context, MemberCalls& calls, const UsageMeter& meter)
    : context_(context), calls_(calls), meter_(meter) {
  calls.ServeLater(MemberCalls::Request::SIGNS,
                   [this](const MemberCalls::Request&) { return Collect(); });
  calls.Serve(MemberCalls::Request::PING, [this](const MemberCalls::Request&) {
    proto::OperationsReply reply;
    reply.set_unix_us(context_.env.clock().WallNow().unix_us);
    return reply;
  });
}

void NodeSigns::SampleShards() {
  std::map<ShardId, ShardSamples> kept;
  for (const Shards::Part& part : context_.shards.all()) {
    if (!part.shard->is_local()) continue;
    const uint64_t requests = part.shard->reads() + part.shard->writes();
    ShardSamples& samples = kept[part.id];
    const auto known = shards_.find(part.id);
    if (known != shards_.end() && known->second.group == part.shard->group() &&
        known->second.requests <= requests) {
      samples = std::move(known->second);
      if (samples.rates.size() == kShardSamples) samples.rates.erase(samples.rates.begin());
      samples.rates.push_back(static_cast<double>(requests - samples.requests) /
                              kSignSampleSeconds);
    }
    samples.group = part.shard->group();
    samples.requests = requests;
  }
  shards_ = std::move(kept);
}

Task<proto::NodeSigns::Peer> NodeSigns::CallPeer(NodeId node) {
  MemberCalls::Request ping = MemberCalls::RequestOf(MemberCalls::Request::PING);
  const MonotonicTime began = context_.Now();
  const MemberCalls::Reply reply = co_await calls_.Ask(node, std::move(ping), kPeerTimeout);
  // An error also shows that the peer is reached, but says nothing about its clock.
  const int64_t round_trip_us =
      (reply.ok() ? context_.Now() - began : kPeerTimeout) / microseconds(1);
  proto::NodeSigns::Peer peer;
  peer.set_node(node.value());
  peer.set_answers(!absl::IsDeadlineExceeded(reply.status()));
  peer.set_round_trip_us(round_trip_us);
  if (reply.ok()) {
    peer.set_clock_ahead_us(reply->unix_us() -
                            (context_.env.clock().WallNow().unix_us - round_trip_us / 2));
  }
  co_return peer;
}

void NodeSigns::AddPresentState(proto::NodeSigns* signs) const {
  const DiskSpace& space = context_.disk_guard.space();
  signs->set_disk_free_bytes(space.free_bytes);
  signs->set_disk_total_bytes(space.total_bytes);
  signs->set_refuses_updates(context_.disk_guard.read_only());
  signs->set_processor_share(meter_.processor_share().value_or(0));
  if (const auto& machine = meter_.machine())
    signs->set_memory_limit_bytes(machine->memory_limit_bytes);
  if (const Queries::Longest longest = context_.queries.LongestRunning(); longest.id != 0) {
    proto::NodeSigns::Query& query = *signs->mutable_query();
    query.set_id(longest.id);
    query.set_ms(static_cast<uint64_t>(longest.worked / milliseconds(1)));
    query.set_memory_bytes(longest.memory_bytes);
    query.set_user(longest.user);
  }
  proto::NodeReport report;
  context_.jobs.AddTasks(&report);
  for (const proto::JobReport& job : report.jobs()) {
    if (job.stalled() > 0) signs->add_stalled_jobs(job.what());
  }
  for (const auto& [shard, samples] : shards_) {
    const std::optional<proto::Sign> sign = diagnosis::SignOf(samples.rates);
    if (!sign) continue;
    proto::NodeSigns::ShardLoad& load = *signs->add_shards();
    load.set_shard(shard.value());
    *load.mutable_requests() = *sign;
  }
}

Task<MemberCalls::Reply> NodeSigns::Collect() {
  const std::vector<NodeId> peers =
      PeersToCall(context_.system().configuration().Members(), context_.id);
  const auto call = [this](NodeId node) { return CallPeer(node); };
  auto called = co_await AskEach<proto::NodeSigns::Peer>(context_.tasks, peers, call);

  const auto reply = std::make_shared<proto::OperationsReply>();
  if (context_.remembers) {
    Closure learn = [reply,
                     range = context_.monitoring.history().Range(kLearnedOver, MetricsOfSigns())] {
      AddLearnedSigns(range, reply->mutable_signs());
    };
    co_await RunOffloaded(context_.env.executor(), std::move(learn));
  }
  AddPresentState(reply->mutable_signs());
  const std::map<NodeId, NodeId> relays =
      context_.detours == nullptr ? std::map<NodeId, NodeId>() : context_.detours->Relays();
  for (auto& [node, peer] : called) {
    peer.set_detoured(relays.contains(node));
    *reply->mutable_signs()->add_peers() = std::move(peer);
  }
  co_return std::move(*reply);
}

}  // namespace quadraft::node
