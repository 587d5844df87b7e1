#include "node/operations/forecast_page.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/capacity/trend.h"
#include "core/diagnosis/texts.h"
#include "core/placement/placer.h"

namespace quadraft::node {
namespace {

// A resource is idle if less than this share of it is in use even in the busiest hour, and will be
// for so many days.
constexpr double kIdleShare = 0.25;
constexpr double kIdleDays = 30;
// Nothing is called idle by the samples of a shorter time.
constexpr int64_t kIdleSpanSecondsMin = 600;
// Below this share of the processors, their time goes to heartbeats and says little about requests.
constexpr double kTellingShareMin = 0.05;
constexpr int kByteDigits = 15;

// Returns the most that will be in use within kIdleDays.
double ExpectedPeak(const proto::ResourceUse& use) {
  const double growth = use.trend().per_second() > use.trend().per_second_error()
                            ? use.trend().per_second() * kIdleDays * capacity::kDaySeconds
                            : 0;
  return std::max(use.used(), use.peak()) + growth;
}

Json ResourceJson(const proto::ResourceUse& use, double limit, bool in_bytes) {
  const auto amount = [in_bytes](double value) {
    return RawJson(in_bytes ? JsonNumber(std::round(value), kByteDigits) : JsonNumber(value, 4));
  };
  Json out = {{"used", amount(use.used())},
              {"limit", amount(limit)},
              {"peak", amount(std::max(use.peak(), use.used()))}};
  if (use.has_trend()) {
    out["per_day"] = amount(use.trend().per_second() * capacity::kDaySeconds);
    out["per_day_error"] = amount(use.trend().per_second_error() * capacity::kDaySeconds);
    out["window_s"] = use.trend().window_s();
  }
  if (const std::optional<capacity::RunOut> when = RunOutOf(use, limit)) {
    out["runs_out_s"] = static_cast<uint64_t>(when->expected_s);
    out["earliest_s"] = static_cast<uint64_t>(when->earliest_s);
    out["latest_s"] = static_cast<uint64_t>(when->latest_s);
  }
  return out;
}

Json NodeForecastJson(NodeId node, const proto::NodeForecast& own) {
  Json out = {{"node", node}, {"samples", own.samples()}, {"span_s", own.span_s()}};
  if (own.has_disk()) out["disk"] = ResourceJson(own.disk(), own.disk().limit(), true);
  if (own.has_memory()) out["memory"] = ResourceJson(own.memory(), own.memory().limit(), true);
  if (own.has_processor()) out["processor"] = ResourceJson(own.processor(), 1, false);
  return out;
}

// The cluster's trend follows only its own data. If every disk runs out sooner than that says,
// other files fill them, and the sum of the disks' trends takes its place.
void FollowDisksIfSooner(const MemberCalls::Replies& replies, proto::NodeForecast* totals) {
  proto::ResourceUse& all = *totals->mutable_cluster_disk();
  const std::optional<capacity::RunOut> by_data = RunOutOf(all, all.limit());
  double disks = 0, growth = 0, error = 0;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    const proto::ResourceUse& disk = reply->forecast().disk();
    const std::optional<capacity::RunOut> when = RunOutOf(disk, disk.limit());
    if (!when || (by_data && by_data->earliest_s <= when->expected_s)) return;
    disks += 1;
    growth += disk.trend().per_second();
    error += disk.trend().per_second_error();
  }
  const double nodes = totals->cluster_processor().limit();
  all.mutable_trend()->set_level(all.used());
  all.mutable_trend()->set_per_second(growth * nodes / disks);
  all.mutable_trend()->set_per_second_error(error * nodes / disks);
}

// The requests of all nodes in their busiest hours.
struct RequestRates {
  double all = 0, updates = 0;
};

// Returns the processor time of a small request, as a multiple of that on a single node.
// sim/scale/README.md has the measurements to which the costs are fitted.
double CostOfRequest(const RequestRates& rates, double nodes, double replicas) {
  constexpr double kReplicaCostOfQuery = 0.05, kReplicaCostOfUpdate = 0.45, kForwardingCost = 1;
  const double copies = std::min(nodes, replicas);
  const double update_share = rates.all > 0 ? rates.updates / rates.all : 0;
  return 1 + (copies - 1) * std::lerp(kReplicaCostOfQuery, kReplicaCostOfUpdate, update_share) +
         (1 - copies / nodes) * kForwardingCost;
}

proto::ResourceUse ScaledUse(proto::ResourceUse use, double factor) {
  use.set_used(factor * use.used());
  use.set_peak(factor * use.peak());
  if (!use.has_trend()) return use;
  proto::ResourceTrend& trend = *use.mutable_trend();
  trend.set_level(factor * trend.level());
  trend.set_per_second(factor * trend.per_second());
  trend.set_per_second_error(factor * trend.per_second_error());
  return use;
}

// Describes the cluster with `added` more nodes that are like the present ones on average.
Json ClusterSizeJson(const proto::NodeForecast& totals, const RequestRates& rates, double replicas,
                     uint64_t added) {
  const double present = totals.cluster_processor().limit();
  const double nodes = present + static_cast<double>(added);
  const proto::ResourceUse& disk = totals.cluster_disk();
  const proto::ResourceUse busy =
      ScaledUse(totals.cluster_processor(),
                CostOfRequest(rates, nodes, replicas) / CostOfRequest(rates, present, replicas));
  Json out = {{"added", added},
              {"nodes", static_cast<uint64_t>(nodes)},
              {"disk", ResourceJson(disk, disk.limit() * nodes / present, true)},
              {"processor", ResourceJson(busy, nodes, false)}};
  if (totals.cluster_processor().peak() >= kTellingShareMin * present && rates.all > 0)
    out["requests_per_second"] = RawJson(JsonNumber(rates.all * nodes / busy.peak(), 3));
  return out;
}

Json IdleJson(std::string_view resource, const std::vector<NodeId>& nodes, std::string_view what) {
  return {{"resource", resource}, {"nodes", nodes}, {"what", what}};
}

// Ends a sentence about the future with a warning if the samples lack a whole week's cycle.
std::string JudgedBy(int64_t span_s) {
  if (span_s >= 7 * capacity::kDaySeconds) return ".";
  return StrCat(", judged by only ", diagnosis::TimeText(static_cast<double>(span_s)),
                " of samples.");
}

void AddSpareNodes(const proto::NodeForecast& totals, const ForecastCluster& cluster, Json* idle) {
  const auto nodes = static_cast<uint64_t>(totals.cluster_processor().limit());
  const uint64_t needed =
      placement::NodesWanted({.data_bytes = ExpectedPeak(totals.cluster_disk()),
                              .capacity_bytes = totals.cluster_disk().limit(),
                              .disks = nodes,
                              .busy_nodes = ExpectedPeak(totals.cluster_processor())},
                             cluster.policy);
  if (needed >= nodes || totals.span_s() < kIdleSpanSecondsMin) return;
  idle->push_back(
      IdleJson("nodes", {},
               StrCat(needed, " of the ", nodes,
                      " nodes would suffice for the data and the load of the next ",
                      diagnosis::NumberText(kIdleDays), " days", JudgedBy(totals.span_s()),
                      " Keep enough to survive the loss of some.")));
}

void AddIdleResources(const MemberCalls::Replies& replies, Json* idle) {
  using Resource = const proto::ResourceUse& (proto::NodeForecast::*)() const;
  for (const auto& [name, resource] :
       {std::pair<std::string_view, Resource>("disk", &proto::NodeForecast::disk),
        std::pair<std::string_view, Resource>("memory", &proto::NodeForecast::memory),
        std::pair<std::string_view, Resource>("processor", &proto::NodeForecast::processor)}) {
    std::vector<NodeId> nodes;
    double most = 0;
    int64_t span_s = INT64_MAX;
    for (const auto& [node, reply] : replies) {
      if (!reply.ok() || reply->forecast().span_s() < kIdleSpanSecondsMin) continue;
      const proto::ResourceUse& use = (reply->forecast().*resource)();
      if (use.limit() <= 0 || ExpectedPeak(use) >= kIdleShare * use.limit()) continue;
      nodes.push_back(node);
      span_s = std::min<int64_t>(span_s, reply->forecast().span_s());
      most = std::max(most, ExpectedPeak(use) / use.limit());
    }
    if (nodes.empty()) continue;
    idle->push_back(IdleJson(name, nodes,
                             StrCat("At most ", diagnosis::NumberText(std::ceil(100 * most)),
                                    " % of the ", name, name == "processor" ? " time" : "", " of ",
                                    diagnosis::NodesText(nodes), " will be in use within ",
                                    diagnosis::NumberText(kIdleDays), " days", JudgedBy(span_s))));
  }
}

}  // namespace

std::optional<capacity::RunOut> RunOutOf(const proto::ResourceUse& use, double limit) {
  if (!use.has_trend()) return std::nullopt;
  const proto::ResourceTrend& trend = use.trend();
  return capacity::WhenReached({.level = trend.level(),
                                .per_second = trend.per_second(),
                                .per_second_error = trend.per_second_error()},
                               limit);
}

std::string ForecastJson(const MemberCalls::Replies& replies, const ForecastCluster& cluster,
                         uint64_t added) {
  Json nodes, sizes, idle;
  std::optional<proto::NodeForecast> totals;
  RequestRates rates;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    const proto::NodeForecast& own = reply->forecast();
    nodes.push_back(NodeForecastJson(node, own));
    rates.all += own.requests_per_second();
    rates.updates += own.requests_per_second() * own.update_share();
    if (own.has_cluster_disk() && own.has_cluster_processor() &&
        (!totals || own.span_s() > totals->span_s())) {
      totals = own;
    }
  }
  if (totals) {
    FollowDisksIfSooner(replies, &*totals);
    const auto present = static_cast<uint64_t>(totals->cluster_processor().limit());
    const std::set<uint64_t> steps =
        added != 0 ? std::set<uint64_t>{0, added} : std::set<uint64_t>{0, 1, present / 2, present};
    const double replicas = std::max<uint32_t>(cluster.policy.replicas, 1);
    for (const uint64_t step : steps)
      sizes.push_back(ClusterSizeJson(*totals, rates, replicas, step));
    AddSpareNodes(*totals, cluster, &idle);
  }
  AddIdleResources(replies, &idle);
  Json out;
  if (cluster.nodes_wanted > 0) out["nodes_wanted"] = cluster.nodes_wanted;
  out["nodes"] = JsonLines(nodes);
  out["sizes"] = JsonLines(sizes);
  out["idle"] = JsonLines(idle);
  out["unknown"] = UnknownNodeRows(replies);
  return JsonText(out);
}

}  // namespace quadraft::node
