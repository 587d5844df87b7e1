// quadraft-sim scale: the throughput of a simulated cluster whose work takes time (sim/scale).
#include <algorithm>
#include <chrono>
#include <iostream>
#include <span>
#include <utility>

#include "sim/scale/even_load.h"
#include "tools/sim/arguments.h"
#include "tools/sim/commands.h"

namespace quadraft::sim {
namespace {

constexpr uint64_t kScaleRateMax = 1'000'000, kScaleMillisecondsMax = 600'000;
// An idle run waits until the groups sleep, and then covers one interval of the reports.
constexpr Duration kIdleWarmUp = milliseconds(500), kIdleLength = seconds(1);

struct ScaleRequest {
  MeteredCluster::Shape shape;
  CostTable costs;
  std::vector<LoadPlan> plans;
};

// `word` is the name of a load, with or without a colon and a rate.
StatusOr<LoadPlan> ParseLoad(std::string_view word, LoadPlan plan) {
  const size_t colon = word.find(':');
  const auto* const name = std::ranges::find(kLoadNames, word.substr(0, colon));
  if (name == kLoadNames.end())
    return InvalidArgument("there is no load '", word, "': `quadraft-sim help` lists them");
  plan.kind = static_cast<LoadKind>(name - kLoadNames.begin());
  if (plan.kind == LoadKind::kIdle) return LoadPlan{.warm_up = kIdleWarmUp, .length = kIdleLength};
  if (colon == std::string_view::npos) return plan;
  QR_ASSIGN_OR_RETURN(plan.rate, ParseCount(word.substr(colon + 1)));
  if (plan.rate > 0 && plan.rate <= kScaleRateMax) return plan;
  return InvalidArgument("'", word, "': a rate is 1 to ", kScaleRateMax, " requests a second");
}

StatusOr<ScaleRequest> ParseScale(Arguments arguments) {
  ScaleRequest request;
  MeteredCluster::Shape& shape = request.shape;
  QR_ASSIGN_OR_RETURN(shape.seed, arguments.Number("--seed", shape.seed, UINT64_MAX));
  QR_ASSIGN_OR_RETURN(shape.data_nodes,
                      arguments.Number("--nodes", shape.data_nodes, MeteredCluster::kDataNodesMax));
  QR_ASSIGN_OR_RETURN(shape.shards_per_node,
                      arguments.Number("--shards-per-node", shape.shards_per_node,
                                       MeteredCluster::kShardsPerNodeMax));
  shape.relays = !arguments.Has("--no-relays");
  shape.logins = arguments.Has("--logins");
  LoadPlan times;
  for (const auto& [flag, time] :
       {std::pair("--warm-up-ms", &times.warm_up), std::pair("--measure-ms", &times.length)}) {
    QR_ASSIGN_OR_RETURN(const uint64_t ms,
                        arguments.Number(flag, *time / milliseconds(1), kScaleMillisecondsMax));
    if (ms == 0) return InvalidArgument(flag, " must be at least 1");
    *time = milliseconds(ms);
  }
  QR_ASSIGN_OR_RETURN(const std::optional<std::string> path, arguments.Text("--costs"));
  QR_ASSIGN_OR_RETURN(const std::string costs, ReadWhole(path.value_or("sim/scale/costs.txt")));
  QR_ASSIGN_OR_RETURN(request.costs, CostTable::Parse(costs));
  while (const std::optional<std::string> word = arguments.Word()) {
    QR_ASSIGN_OR_RETURN(request.plans.emplace_back(), ParseLoad(*word, times));
  }
  QR_RETURN_IF_ERROR(arguments.Done());
  if (request.plans.empty()) return InvalidArgument("name a load, such as write:500");
  return request;
}

double InSeconds(Duration time) { return std::chrono::duration<double>(time).count(); }

// Prints the mean use of the nodes' cores, the highest one, and their mean work per second.
void PrintWork(std::string_view prefix, std::span<const WorkCounts> nodes, const CostTable& costs,
               Duration length) {
  WorkCounts sum{};
  Duration most{0};
  for (const WorkCounts& work : nodes) {
    std::ranges::transform(sum, work, sum.begin(), std::plus());
    most = std::max(most, costs.Of(work));
  }
  const double node_seconds = InSeconds(length) * static_cast<double>(nodes.size());
  std::cout << ' ' << prefix << "use=" << InSeconds(costs.Of(sum)) / node_seconds;
  if (nodes.size() > 1)
    std::cout << ' ' << prefix << "use_max=" << InSeconds(most) / InSeconds(length);
  for (size_t kind = 0; kind < sum.size(); ++kind)
    std::cout << ' ' << prefix << kWorkNames[kind] << '='
              << static_cast<double>(sum[kind]) / node_seconds;
}

void PrintLoad(const LoadPlan& plan, const LoadResult& result, const CostTable& costs) {
  const std::span<const WorkCounts> all(result.work), data = all.first(all.size() - 1);
  const std::vector<Duration>& latencies = result.latencies;
  std::cout << "load=" << kLoadNames[static_cast<size_t>(plan.kind)] << " nodes=" << data.size()
            << " rate=" << plan.rate
            << " served=" << static_cast<double>(latencies.size()) / InSeconds(plan.length)
            << " failed=" << result.failed_requests << " election=" << result.had_election;
  for (const size_t percent : {50, 99}) {
    if (latencies.empty()) break;
    std::cout << " p" << percent
              << "_ms=" << 1000 * InSeconds(latencies[latencies.size() * percent / 100]);
  }
  PrintWork("", data, costs, plan.length);
  PrintWork("leader_", all.last(1), costs, plan.length);
  std::cout << '\n' << std::flush;
}

Status MeasureLoads(Arguments arguments) {
  const StatusOr<ScaleRequest> request = ParseScale(std::move(arguments));
  if (!request.ok()) return InvalidArgument(request.status().message());
  MeteredCluster cluster(request->shape, request->costs);
  QR_RETURN_IF_ERROR(cluster.Found());
  EvenLoad load(cluster);
  QR_RETURN_IF_ERROR(load.Populate());
  for (const LoadPlan& plan : request->plans) {
    QR_ASSIGN_OR_RETURN(const LoadResult result, load.Run(plan));
    PrintLoad(plan, result, cluster.costs());
  }
  return OkStatus();
}

}  // namespace

int MeasureScale(std::vector<std::string> args) {
  const Status done = MeasureLoads(Arguments(std::move(args)));
  if (done.ok()) return 0;
  std::cerr << "quadraft-sim: " << Message(done) << '\n';
  return absl::IsInvalidArgument(done) ? 2 : 1;
}

}  // namespace quadraft::sim
